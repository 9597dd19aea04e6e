import assert from 'node:assert/strict';
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { temporaryFolder, until } from '@coterie/test-support';
import { freePorts } from '../../dist/free-ports.js';

const HOLDER = fileURLToPath(new URL('../holder.js', import.meta.url));

class Program {
  readonly child: ChildProcessWithoutNullStreams;
  private output = '';

  constructor(args: readonly unknown[]) {
    this.child = spawn(process.execPath, [HOLDER, ...args.map(String)]);
    for (const stream of [this.child.stdout, this.child.stderr])
      stream.on('data', (bytes: Buffer) => (this.output += bytes.toString()));
  }

  order(what: 'acquire' | 'release' | 'close'): void {
    this.child.stdin.write(`${what}\n`);
  }

  /** Waits for the next such report, and returns its time. */
  async reports(what: string): Promise<number> {
    const line = new RegExp(`^${what} (.*)\n`, 'm');
    await until(
      () => line.test(this.output),
      () => `no "${what}" in: ${this.output}`,
      60_000,
    );
    const time = Number(line.exec(this.output)![1]);
    this.output = this.output.replace(line, '');
    return time;
  }
}

describe('a holder whose program still runs loses its lock before another node grants it', function () {
  this.timeout(300_000);
  const programs: Program[] = [];
  let start: (node: number, busyMs?: number) => Promise<Program>;

  beforeEach(async () => {
    const [ports, folder] = [await freePorts(3), temporaryFolder('coterie-takeover-')];
    start = async (node, busyMs = 0) => {
      const program = new Program([node, join(folder, `${node}`), busyMs, ...ports]);
      programs.push(program);
      await program.reports('joined');
      return program;
    };
  });

  afterEach(() => {
    for (const { child } of programs.splice(0)) child.kill('SIGKILL');
  });

  async function assertOrder(holder: Program, waiter: Program, end: () => unknown): Promise<void> {
    holder.order('acquire');
    await holder.reports('holds');
    waiter.order('acquire');
    await holder.reports('wanted');
    end();
    const gapMs = (await waiter.reports('holds')) - (await holder.reports('lost'));
    assert.ok(gapMs > 0, `${gapMs} ms, with the arguments ${holder.child.spawnargs.slice(2).join(' ')}`);
    waiter.order('release');
    await waiter.reports('released');
  }

  // The order in which the kernel closes the sockets of the dead process varies, and a busy holder loses that race more often.
  it('if it takes a shared member over from a process that is killed, busy or not', async () => {
    const [first, waiter] = await Promise.all([start(1), start(2), start(3)]);
    let primary = first;
    for (const busyMs of [0, 40, 40, 0, 40, 40, 0, 40, 40]) {
      const holder = await start(1, busyMs);
      await assertOrder(holder, waiter, () => primary.child.kill('SIGKILL'));
      primary = holder;
    }
  });

  it('if it closes a member that it shares, if the process that runs it does, and if it closes its own', async () => {
    const [primary, waiter] = await Promise.all([start(1), start(2), start(3)]);
    const [first, second] = await Promise.all([start(1, 40), start(1, 40)]);
    await assertOrder(first, waiter, () => first.order('close'));
    await assertOrder(second, waiter, () => primary.order('close'));
    await assertOrder(second, waiter, () => second.order('close'));
  });
});
