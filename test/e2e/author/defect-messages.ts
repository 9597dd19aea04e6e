import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';
import { defects, install, type Defect } from './defects.js';

/** Pins the messages themselves, so that a change of their wording shows in a review. */
export const MESSAGES = join(ROOT, 'test/e2e/author/defect-messages.txt');

/** The messages of a daemon about a defect, and its exit code. */
export interface Seen {
  readonly defect: Defect;
  readonly lines: readonly string[];
  readonly exit: number | null;
}

/** Milliseconds for a daemon to refuse a plugin. It waits ten seconds for one that does not finish its start. */
const PATIENCE = 60_000;

/** Starts a daemon with each defect, two daemons at a time. */
export async function tryAll(): Promise<readonly Seen[]> {
  const seen: Seen[] = [];
  const waiting = [...defects.keys()];
  const work = async (): Promise<void> => {
    for (let i = waiting.shift(); i !== undefined; i = waiting.shift()) seen[i] = await tryOne(defects[i]!);
  };
  await Promise.all([work(), work()]);
  return seen;
}

export function messages(seen: readonly Seen[]): string {
  return seen.map(({ defect, lines }) => `${[`${defect.title}:`, ...lines].join('\n  ')}\n`).join('');
}

async function tryOne(defect: Defect): Promise<Seen> {
  const project = realpathSync(mkdtempSync(join(tmpdir(), 'coterie-defect-')));
  try {
    mkdirSync(join(project, 'node_modules'));
    for (const name of ['@coterie', 'node-gyp-build'])
      symlinkSync(join(ROOT, 'node_modules', name), join(project, 'node_modules', name));
    const dependencies = {
      '@coterie/transport-udp': '*',
      '@coterie/engine-quorum': '*',
      ...install(defect, project),
    };
    writeFileSync(join(project, 'package.json'), JSON.stringify({ private: true, dependencies }));
    writeFileSync(join(project, 'corosync.conf'), corosyncConf(defect.section));
    const { output, exit } = await coteried(project, defect.running ? '-f' : '-t');
    return { defect, lines: told(output, project), exit };
  } finally {
    rmSync(project, { recursive: true });
  }
}

function coteried(project: string, mode: string): Promise<{ output: string; exit: number | null }> {
  const program = join(ROOT, 'packages/core/bin/coteried.js');
  const args = [program, mode, '-c', join(project, 'corosync.conf'), '--project', project, '--node', '1'];
  args.push('--run-dir', join(project, 'run'), '--state-dir', join(project, 'state'));
  mkdirSync(join(project, 'run'));
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'pipe'], timeout: PATIENCE });
  let output = '';
  child.stderr.on('data', (chunk: Buffer) => (output += chunk.toString()));
  return new Promise((settle, reject) => {
    child.once('error', reject);
    child.once('close', (exit) => settle({ output, exit }));
  });
}

function corosyncConf(section: string | undefined): string {
  const own = section === undefined ? '' : `odd {\n  ${section}\n}\n`;
  return (
    'totem {\n  version: 2\n  cluster_name: x\n  transport: udpu\n  crypto_cipher: none\n}\n' +
    'nodelist {\n  node {\n    nodeid: 1\n    ring0_addr: 127.0.0.1\n  }\n}\n' +
    `quorum {\n  provider: corosync_votequorum\n}\nlogging {\n  to_syslog: no\n  to_stderr: no\n}\n${own}`
  );
}

/** Returns the lines with a code, without the paths and versions of this machine. */
function told(output: string, project: string): string[] {
  return (
    output
      .replaceAll(project, '/srv/node')
      .replaceAll(ROOT, '/srv/coterie')
      // The page stays the same from release to release.
      .replace(/(?<=daemon (has SDK|uses) )0\.1\.\d+/g, '0.1.0')
      .replace(/\s*\n(?=\s*(\(|loaded|\[))/g, ' ')
      // The platform depends on this machine, and the path of node-gyp-build on npm.
      .replace(/platform=.* loaded from/, 'platform=... loaded from')
      .replace(/ +\(\S*node-gyp-build\.js\S*\)/, '')
      .split('\n')
      .filter((line) => /\[COTERIE_[EW]_[A-Z_]+\]/.test(line))
      .map((line) => line.trim())
  );
}
