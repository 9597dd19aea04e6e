import assert from 'node:assert/strict';
import * as wire from '@coterie/engine-checkpoints/messages';
import type { NodeId } from '@coterie/sdk';
import type { SimulatedCluster } from '@coterie/testkit';
import { NO_LIMITS, Program, agree, serves, started } from './program.js';

const { NEVER, OpenFlag } = wire;
const IN_MEMORY = { flags: OpenFlag.create as number, keepFor: NEVER };
const DURABLE = { flags: OpenFlag.create | OpenFlag.durable, keepFor: NEVER };
const WAITS = 'CS_ERR_TRY_AGAIN';
/** Longer than the founding timeout. */
const LONG_MS = 20_000;

async function programOn(c: SimulatedCluster, node: NodeId): Promise<Program> {
  assert.ok(await c.runUntil(() => serves(c, node), 60_000, 10));
  return new Program(c, node);
}

async function write(c: SimulatedCluster, name: string, value: string, terms = IN_MEMORY): Promise<void> {
  const program = await programOn(c, 1);
  assert.equal(typeof (await program.set(await program.open(name, terms), 'key', value)), 'number');
  await c.run(100);
}

/** Returns the value in a table, or the error with which the table cannot be opened. */
async function read(c: SimulatedCluster, name: string, node: NodeId = 1): Promise<unknown> {
  const program = await programOn(c, node);
  const request = { ...IN_MEMORY, limits: NO_LIMITS, name: Buffer.from(name) };
  const opened = await program.call(wire.CheckpointsRequest.open, wire.Open, request, wire.Opened);
  await c.run(100);
  return typeof opened === 'string' ? opened : program.get(opened.table, 'key');
}

async function restart(c: SimulatedCluster, ...nodes: NodeId[]): Promise<void> {
  for (const node of nodes) c.crash(node);
  c.start(...nodes);
  await c.run(LONG_MS);
}

/** Three nodes, of which two have restarted while the third is cut off with the table `memory`. */
async function waiting(): Promise<SimulatedCluster> {
  const c = await started({ nodes: 3 });
  await write(c, 'durable', 'on disk', DURABLE);
  await write(c, 'memory', 'in memory');
  c.partition([1, 2], [3]);
  await restart(c, 1, 2);
  return c;
}

async function heal(c: SimulatedCluster): Promise<void> {
  c.heal();
  await c.run(LONG_MS);
}

describe('Tables in memory next to a durable table', function () {
  this.timeout(300_000);

  it('wait for the node that has them, while the durable table takes writes, and both survive', async () => {
    const c = await waiting();
    assert.deepEqual([await read(c, 'durable'), await read(c, 'memory')], ['on disk', WAITS]);
    await write(c, 'durable', 'later', DURABLE);
    await heal(c);
    for (const node of c.ids)
      assert.deepEqual(
        [await read(c, 'durable', node), await read(c, 'memory', node)],
        ['later', 'in memory'],
      );
    agree(c);
  });

  it('still wait after the majority has written and restarted again', async () => {
    const c = await waiting();
    await write(c, 'durable', 'later', DURABLE);
    await restart(c, 1, 2);
    assert.equal(await read(c, 'memory'), WAITS);
    await heal(c);
    assert.equal(await read(c, 'memory'), 'in memory');
    agree(c);
  });

  it('start empty once the absent node has returned without them', async () => {
    const c = await waiting();
    c.heal();
    await restart(c, 3);
    assert.equal(await read(c, 'memory'), 'CS_ERR_NOT_EXIST');
    agree(c);
  });

  it('start empty once the absent node has been removed from the nodelist', async () => {
    const c = await waiting();
    c.list([1, 2]);
    c.reload({}, 1, 2);
    await c.run(LONG_MS);
    assert.equal(await read(c, 'memory'), 'CS_ERR_NOT_EXIST');
  });

  it('come from the latest of several copies, even if an older one returns first', async () => {
    const c = await started({ nodes: 5 });
    await write(c, 'durable', 'on disk', DURABLE);
    await write(c, 'memory', 'older');
    c.partition([1, 2, 3, 5], [4]);
    await c.run(LONG_MS);
    await write(c, 'memory', 'latest');
    c.partition([1, 2, 3], [4], [5]);
    await restart(c, 1, 2, 3);
    c.partition([1, 2, 3, 4], [5]);
    await c.run(LONG_MS);
    assert.equal(await read(c, 'memory'), WAITS);
    await heal(c);
    assert.equal(await read(c, 'memory', 4), 'latest');
    agree(c);
  });

  it('do not wait if there were none, or if a node that has them stays up', async () => {
    const c = await started({ nodes: 3 });
    await write(c, 'durable', 'on disk', DURABLE);
    c.partition([1, 2], [3]);
    await restart(c, 1, 2);
    await write(c, 'memory', 'new');
    await restart(c, 1);
    assert.equal(await read(c, 'memory'), 'new');
  });
});
