import { readFileSync, readlinkSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { attempt } from '@coterie/sdk';

const FILE = 'launch.json';
/** `coteried` passes this flag, and a channel for the report, to the copy of itself that it leaves in the background. */
const DETACHED = '--detached';
const CHANNEL = 'NODE_CHANNEL_';

/** How a daemon was started. */
export interface Launch {
  readonly command: readonly [string, ...string[]];
  readonly cwd: string;
  readonly env: Readonly<Record<string, string>>;
  readonly uid: number;
  readonly isDetached: boolean;
}

export function launchOf(pid: number): Launch {
  const list = (name: string): string[] =>
    readFileSync(`/proc/${pid}/${name}`, 'utf8').split('\0').slice(0, -1);
  const [program = '', ...args] = list('cmdline');
  const variables = list('environ').filter((entry) => entry.includes('=') && !entry.startsWith(CHANNEL));
  return {
    command: [program, ...args.filter((arg) => arg !== DETACHED)],
    cwd: readlinkSync(`/proc/${pid}/cwd`),
    env: Object.fromEntries(variables.map((entry) => entry.split(/=(.*)/s, 2))) as Launch['env'],
    uid: statSync(`/proc/${pid}`).uid,
    isDetached: args.includes(DETACHED),
  };
}

/** Returns the path that a flag of the daemon names. */
export function optionOf(
  launch: Launch | undefined,
  name: 'config' | 'state-dir' | 'run-dir',
): string | undefined {
  if (launch === undefined) return undefined;
  const options = {
    config: { type: 'string', short: 'c' },
    'state-dir': { type: 'string' },
    'run-dir': { type: 'string' },
  } as const;
  const { values } = parseArgs({ args: launch.command.slice(1), options, strict: false });
  const given = values[name] ?? (name === 'config' ? '/etc/corosync/corosync.conf' : undefined);
  return typeof given === 'string' ? resolve(launch.cwd, given) : undefined;
}

/** A command that is killed while the daemon is down must not lose the daemon's flags. The environment may hold secrets. */
export function saveLaunch(runDir: string, launch: Launch): void {
  forgetLaunch(runDir);
  writeFileSync(join(runDir, FILE), JSON.stringify(launch), { mode: 0o600, flag: 'wx' });
}

/** Ignores the file of another user, because its command is going to run. */
export function savedLaunch(runDir: string): Launch | undefined {
  const file = join(runDir, FILE);
  return attempt(() =>
    statSync(file).uid === process.getuid?.()
      ? (JSON.parse(readFileSync(file, 'utf8')) as Launch)
      : undefined,
  );
}

export function forgetLaunch(runDir: string): void {
  rmSync(join(runDir, FILE), { force: true });
}
