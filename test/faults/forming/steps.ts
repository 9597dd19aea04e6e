import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';
import type { Outcome } from '@coterie/test-support/cluster/nodes';
import type { Node } from '../node.js';
import type { Site } from '../site.js';

export const CONF = '/etc/coterie/corosync.conf';
export const KEY = '/etc/coterie/authkey';
export const CLI = join(process.env['SCENARIO_PROJECT'] ?? ROOT, 'packages/cli/bin/coterie.js');
export const SAMPLE = readFileSync(join(ROOT, 'packaging/coterie/files', CONF), 'utf8');

/** Runs `coterie cluster`, which must succeed. */
export function cluster(node: Node, ...args: readonly string[]): Promise<string> {
  return node.machine.must(process.execPath, CLI, 'cluster', ...args);
}

export async function refused(outcome: Promise<Outcome>, why: RegExp): Promise<void> {
  const { code, output } = await outcome;
  assert.notEqual(code, 0, output);
  assert.match(output.replaceAll(/\s+(›\s+)?/g, ' '), why);
}

export function tokensIn(output: string): string[] {
  return Array.from(output.matchAll(/^ {2}coterie cluster join (\S+)$/gm), ([, token]) => token!);
}

export async function invitation(node: Node, ...args: readonly string[]): Promise<string> {
  return tokensIn(await cluster(node, 'invite', ...args))[0]!;
}

/** The command line of `coterie cluster`, in which the command or its background process is killed at this step. */
export function doomed(step: string): string[] {
  const hook = join(import.meta.dirname, 'kill-at.js');
  return ['env', `KILL_AT=${step}`, process.execPath, '--import', hook, CLI, 'cluster'];
}

/** Runs a join that must be killed at this step. */
export async function killedJoin({ machine }: Node, token: string, step: string): Promise<void> {
  const { code, output } = await machine.run(...doomed(step), 'join', token);
  assert.equal(code, -1, `not killed at "${step}": ${output}`);
}

/** Undefined: there is no such file. */
export async function bytesOf({ machine }: Node, path: string): Promise<Buffer | undefined> {
  const { code, output } = await machine.run('base64', path);
  return code === 0 ? Buffer.from(output, 'base64') : undefined;
}

/** The listening TCP sockets of a machine, with their processes. */
export async function listeners({ machine }: Node): Promise<string | undefined> {
  return (
    (await machine.must('ss', '--no-header', '--listening', '--tcp', '--numeric', '--processes')).trim() ||
    undefined
  );
}

/** Writes to a replicated table, and checks that it has all earlier writes and no others. */
export class Ledger {
  constructor(private readonly keys: string[] = []) {}

  async write({ machine }: Node, key = `write${this.keys.length}`): Promise<void> {
    this.keys.push(key);
    const output = await machine.must(process.execPath, join(import.meta.dirname, 'table-program.js'), key);
    assert.equal(output.trim(), this.keys.toSorted().join(' '));
  }
}

/** Returns all packets of a node during `action`. */
export async function captured(site: Site, id: number, action: () => Promise<unknown>): Promise<Buffer> {
  const file = join(site.folder, 'capture.pcap');
  const [program, ...args] = site.hosts.on(
    id,
    'tcpdump',
    '-i',
    'eth0',
    '--immediate-mode',
    '-B',
    '65536',
    '-U',
    '-Z',
    'root',
    '-w',
    file,
  );
  const tcpdump = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'] });
  let said = '';
  tcpdump.stderr.on('data', (text: Buffer) => (said += text.toString()));
  await site.until('tcpdump', () => (said.includes('listening on') ? undefined : said));
  await action();
  tcpdump.kill('SIGINT');
  await once(tcpdump, 'exit');
  return readFileSync(file);
}

/** Forms a cluster of these machines, with one command on each. */
export async function form([first, ...others]: readonly Node[]): Promise<void> {
  const tokens = tokensIn(await cluster(first!, 'create', '--nodes', `${others.length + 1}`));
  for (const [at, node] of others.entries()) await cluster(node, 'join', tokens[at]!);
}

/** Starts the daemon of a formed cluster, as a reboot does where systemd has the unit. */
export function startDaemon({ machine, daemon }: Node): Promise<Outcome> {
  return machine.run(...daemon, '-c', CONF);
}

/** The companion of a killed daemon may still have its port. */
export function startAgain(site: Site, node: Node): Promise<void> {
  return site.until('a new daemon', async () => {
    const { code, output } = await startDaemon(node);
    return code === 0 ? undefined : output;
  });
}

export function stopped(site: Site, { machine }: Node): Promise<void> {
  return site.poll('the end of the daemon', async () =>
    (await machine.run('test', '-e', '/run/coterie/coteried.pid')).code === 0 ? 'it runs' : undefined,
  );
}

/** Kills the daemon of a formed cluster, whose companion says goodbye. */
export async function killDaemon({ machine }: Node): Promise<void> {
  await machine.must(
    'sh',
    '-c',
    'kill -KILL $(cat /run/coterie/coteried.pid) && rm /run/coterie/coteried.pid',
  );
}

/** Runs a command, then the commands that its output names after "run: ", and so on. Returns all that it has run. */
export async function followAdvice(node: Node, command: string): Promise<string[]> {
  const done: string[] = [];
  for (let next: string[] = [command]; next.length > 0;) {
    const line = next.shift()!;
    const { code, output } = await node.coterie(...line.split(' ').slice(1));
    const advice = /run: (coterie .*)$/m.exec(output)?.[1]?.split(' && ') ?? [];
    assert.ok(done.push(line) < 10, `the advice goes in circles: ${done.join('; ')}`);
    assert.ok(code === 0 || advice.length > 0, `a dead end after ${done.join('; ')}:\n${output}`);
    next = [...advice, ...next];
  }
  return done;
}
