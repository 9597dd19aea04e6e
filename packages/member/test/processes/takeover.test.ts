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

  order(what: 'acquire' | 'release'): void {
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

describe('the process that runs a shared member is killed', function () {
  this.timeout(300_000);
  const programs: Program[] = [];

  afterEach(() => {
    for (const { child } of programs.splice(0)) child.kill('SIGKILL');
  });

  /** For each kill, the milliseconds from the holder's loss until another node's program has the lock. */
  async function gaps(kills: number, busyMs: number): Promise<number[]> {
    const [ports, folder] = [await freePorts(3), temporaryFolder('coterie-takeover-')];
    const start = async (node: number, busy = 0): Promise<Program> => {
      const program = new Program([node, join(folder, `${node}`), busy, ...ports]);
      programs.push(program);
      await program.reports('joined');
      return program;
    };
    const [first, waiter] = await Promise.all([start(1), start(2), start(3)]);
    const found: number[] = [];
    for (let primary = first; found.length < kills;) {
      const holder = await start(1, busyMs);
      holder.order('acquire');
      await holder.reports('holds');
      waiter.order('acquire');
      await holder.reports('wanted');
      primary.child.kill('SIGKILL');
      found.push((await waiter.reports('holds')) - (await holder.reports('lost')));
      waiter.order('release');
      await waiter.reports('released');
      primary = holder;
    }
    console.log(`      gaps in ms: ${found.map(Math.round).join(' ')}`);
    return found;
  }

  // The order in which the kernel closes the sockets of the dead process varies.
  it('and a holder in the process that takes over loses its lock before another node grants it', async () => {
    assert.ok(Math.min(...(await gaps(12, 0))) > 0);
  });

  it('and so does a holder whose event loop turns only every 40 ms', async () => {
    assert.ok(Math.min(...(await gaps(6, 40))) > 0);
  });
});
