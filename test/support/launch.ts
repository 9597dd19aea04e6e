/** How tests and benchmarks start the nodes of a cluster, so that an interrupted run leaves nothing behind. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync } from 'node:fs';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface LaunchOptions {
  /** The file to which the output is appended. By default it is dropped. */
  readonly log?: string;
  readonly cwd?: string | undefined;
  readonly env?: NodeJS.ProcessEnv;
}

/** Returns the command that runs `command` so that it is killed when this process ends. */
export function endingWithParent(...command: readonly string[]): [string, ...string[]] {
  return ['setpriv', '--pdeathsig', 'KILL', ...command];
}

/** Starts a daemon, which ends with this process. */
export function launch(command: readonly string[], { log, ...options }: LaunchOptions = {}): ChildProcess {
  const output = log === undefined ? 'ignore' : openSync(log, 'a');
  const [program, ...args] = endingWithParent(...command);
  const child = spawn(program, args, { ...options, stdio: ['ignore', output, output] });
  if (output !== 'ignore') closeSync(output);
  return child;
}

/** Kills those that still run, and waits for their end. */
export async function killAll(children: readonly ChildProcess[]): Promise<void> {
  const running = children.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
  for (const child of running) child.kill('SIGKILL');
  await Promise.all(running.map((child) => once(child, 'exit')));
}

/** Makes a folder that is removed at the latest when this process has ended. */
export function temporaryFolder(prefix: string, parent: string = tmpdir()): string {
  const folder = mkdtempSync(join(parent, prefix));
  cleaner().write(`+${folder}\n`);
  return folder;
}

/** Lets a {@link temporaryFolder} outlive this process, for the logs of a failure. */
export function keepFolder(folder: string): void {
  cleaner().write(`-${folder}\n`);
}

let pipe: Socket | undefined;

/** Starts cleaner.ts once. Unlike a signal handler, a process also works after SIGKILL, and while this one is blocked. */
export function cleaner(): Socket {
  if (pipe !== undefined) return pipe;
  const args = [join(import.meta.dirname, 'cleaner.js'), `${process.pid}`];
  const child = spawn(process.execPath, args, { detached: true, stdio: ['pipe', 'ignore', 'inherit'] });
  child.unref();
  return (pipe = (child.stdin as Socket).unref());
}
