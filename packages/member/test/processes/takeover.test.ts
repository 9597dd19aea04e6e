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

  // The order in which the kernel closes the sockets of the dead process varies, and a busy holder loses that race more often.
  it('and a holder in the process that takes over, busy or not, loses its lock before another node grants it', async () => {
    const [ports, folder] = [await freePorts(3), temporaryFolder('coterie-takeover-')];
    const start = async (node: number, busy = 0): Promise<Program> => {
      const program = new Program([node, join(folder, `${node}`), busy, ...ports]);
      programs.push(program);
      await program.reports('joined');
      return program;
    };
    const [first, waiter] = await Promise.all([start(1), start(2), start(3)]);
    let primary = first;
    for (const busyMs of [0, 40, 40, 0, 40, 40, 0, 40, 40]) {
      const holder = await start(1, busyMs);
      holder.order('acquire');
      await holder.reports('holds');
      waiter.order('acquire');
      await holder.reports('wanted');
      primary.child.kill('SIGKILL');
      const gapMs = (await waiter.reports('holds')) - (await holder.reports('lost'));
      assert.ok(gapMs > 0, `${gapMs} ms, with ${busyMs} ms between the turns of its event loop`);
      waiter.order('release');
      await waiter.reports('released');
      primary = holder;
    }
  });
});
