import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { until } from '@coterie/test-support';
import { freePorts } from '../../dist/free-ports.js';

const REPLICA = fileURLToPath(new URL('../replica.js', import.meta.url));

interface Replica {
  readonly child: ChildProcess;
  said: string;
}

describe('programs with a member each', function () {
  this.timeout(120_000);
  const replicas: Replica[] = [];
  let ports: readonly number[];

  before(async () => (ports = await freePorts(3)));
  after(() => {
    for (const { child } of replicas) child.kill('SIGKILL');
  });

  function start(node: number): Replica {
    const child = spawn(process.execPath, [REPLICA, `${node}`, ...ports.map(String)]);
    const replica: Replica = { child, said: '' };
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (bytes: Buffer) => (replica.said += bytes.toString()));
    replicas.push(replica);
    return replica;
  }

  /** Waits until one of those that live leads. */
  async function leader(): Promise<Replica> {
    const leads = () =>
      replicas.filter(
        ({ child, said }) => child.exitCode === null && !child.killed && said.includes('leads'),
      );
    await until(
      () => leads().length > 0,
      () => replicas.map(({ said }) => said).join('\n---\n'),
    );
    assert.equal(leads().length, 1);
    return leads()[0]!;
  }

  it('have one leader, and another one when it is killed or ends', async () => {
    const began = performance.now();
    for (const node of [1, 2, 3]) start(node);
    const first = await leader();
    const led = performance.now();
    first.child.kill('SIGKILL');
    const second = await leader();
    const next = performance.now();
    console.log(
      `      the first one after ${Math.round(led - began)} ms, the next one after ${Math.round(next - led)} ms`,
    );

    // With two of three members left, the last one has no quorum, and so does not lead.
    second.child.kill('SIGTERM');
    const [code, signal] = (await once(second.child, 'exit')) as [number | null, string | null];
    assert.deepEqual([code, signal], [null, 'SIGTERM'], second.said);
  });

  it('use no number of a grant again after all were killed at once', async () => {
    const fence = ({ said }: Replica) => BigInt(/leads with (\d+)/.exec(said)![1]!);
    const highest = replicas
      .filter(({ said }) => said.includes('leads'))
      .map(fence)
      .reduce((one, other) => (one > other ? one : other));
    for (const { child } of replicas) child.kill('SIGKILL');
    for (const node of [1, 2, 3]) start(node);
    assert.ok(fence(await leader()) > highest);
  });
});
