import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describeWith, program, root, until } from '@coterie/test-support';
import { freePorts } from '../../dist/free-ports.js';

const NAMED = fileURLToPath(new URL('../named.js', import.meta.url));
const TIMEOUT_MS = 30_000;

/** The members that a program has printed last. Its warnings come in between. */
function membersIn(lines: readonly string[]): string | undefined {
  return lines.findLast((line) => /^[\d ]+$/.test(line));
}

/** Programs that see a hosts file of this test in the place of the machine's. */
describeWith([root, program('unshare')], 'a container that starts again with another address', function () {
  this.timeout(120_000);
  const folder = mkdtempSync(join(tmpdir(), 'coterie-named-'));
  const hosts = join(folder, 'hosts');
  const children: ChildProcess[] = [];
  let port = 0;

  before(async () => ([port = 0] = await freePorts(1)));
  after(() => {
    for (const child of children) child.kill('SIGKILL');
    rmSync(folder, { recursive: true });
  });

  /** Says where the replicas are: each has an address of its own below 127. */
  function place(...addresses: readonly string[]): void {
    writeFileSync(hosts, addresses.map((address, i) => `${address} replica-${i + 1}\n`).join(''));
  }

  function start(node: number): { readonly child: ChildProcess; readonly lines: string[] } {
    const command = `mount --bind ${hosts} /etc/hosts && exec "$0" "$@"`;
    const child = spawn('unshare', [
      ...['--mount', 'sh', '-c', command],
      ...[process.execPath, NAMED, `${node}`, `${port}`],
    ]);
    const lines: string[] = [];
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (bytes: Buffer) => lines.push(...bytes.toString().trim().split('\n')));
    children.push(child);
    return { child, lines };
  }

  it('is found by its name', async () => {
    place('127.0.8.1', '127.0.8.2', '127.0.8.3');
    const replicas = [1, 2, 3].map(start);
    const whole = () => replicas.every(({ lines }) => membersIn(lines) === '1 2 3');
    const seen = () => JSON.stringify(replicas.map(({ lines }) => lines));
    await until(whole, seen, TIMEOUT_MS);

    const [, , last] = replicas;
    last!.child.kill('SIGKILL');
    await until(
      () => replicas.slice(0, 2).every(({ lines }) => membersIn(lines) === '1 2'),
      seen,
      TIMEOUT_MS,
    );
    place('127.0.8.1', '127.0.8.2', '127.0.8.4');
    replicas[2] = start(3);
    const began = performance.now();
    await until(whole, seen, TIMEOUT_MS);
    console.log(`      back in the ring ${Math.round(performance.now() - began)} ms after its start`);
  });
});
