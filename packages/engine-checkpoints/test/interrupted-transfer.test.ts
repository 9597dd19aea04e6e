import assert from 'node:assert/strict';
import { NEVER, OpenFlag } from '@coterie/engine-checkpoints/messages';
import type { SimulatedCluster } from '@coterie/testkit';
import { Program, settled, started, tables } from './program.js';

const ENTRIES = 6;
/** So large that the transfer of the table takes several rotations of the token. */
const VALUE = 'x'.repeat(100_000);

const entriesOn = (c: SimulatedCluster, node: number): number =>
  [...tables(c, node).entries()].filter((entry) => 'value' in entry && entry.value.length === VALUE.length)
    .length;

/**
 * Restarts node 3, and cuts it off when it has received this many entries of a table in memory. Then the other nodes
 * lose the table. Returns the number of entries on each node after the cluster has healed.
 */
async function recoveredFrom(received: number): Promise<number[]> {
  const c = await started({ nodes: 3 });
  const program = new Program(c, 1);
  await program.open('durable', { flags: OpenFlag.create | OpenFlag.durable, keepFor: NEVER });
  const table = await program.open('memory', { keepFor: NEVER });
  for (let at = 0; at < ENTRIES; at++) await program.set(table, `${at}`, VALUE);
  c.crash(3);
  c.start(3);
  assert.ok(await c.runUntil(() => entriesOn(c, 3) >= received, 10_000, 0.1));
  if (received === ENTRIES) await settled(c);
  c.partition([1, 2], [3]);
  for (const node of [1, 2]) c.crash(node);
  c.start(1, 2);
  await c.run(20_000);
  // After this write, node 3 has to replace its state with the majority's.
  const later = new Program(c, 1);
  assert.equal(typeof (await later.set(await later.open('durable'), 'key', 'later')), 'number');
  c.heal();
  await settled(c);
  await c.run(2000);
  return c.ids.map((node) => entriesOn(c, node));
}

describe('A checkpoint table in memory that only one node still has', () => {
  it('is recovered if that node has received all of it', async () =>
    assert.deepEqual(await recoveredFrom(ENTRIES), [ENTRIES, ENTRIES, ENTRIES]));

  it('is not recovered in part if its transfer to that node was interrupted', async () =>
    assert.deepEqual(await recoveredFrom(2), [0, 0, 0]));
});
