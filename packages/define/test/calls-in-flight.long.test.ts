import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { started } from './defined-engines.js';

const SYNC_MS = 40;
const PAUSE_MS = 3000;
const MESSAGE_TYPE = 1;

function notesOf(durable: boolean) {
  return defineEngine({
    name: 'notes',
    durable,
    tables: { notes: table<boolean>() },
    commands: { add: ({ notes }, key: string) => void notes.set(key, true) },
    queries: { all: ({ notes }) => Array.from(notes.entries(), ([key]) => key) },
  });
}

/** Node 3 misses the write "b", whose caller on node 1 still waits. */
async function withCallInFlight(durable: boolean) {
  const notes = notesOf(durable);
  const c = await started([notes]);
  const client = c.use(notes, 1, { timeout: 600_000 });
  await client.add('a');
  await c.run(2000);
  c.network.losses.push({ rate: 1, to: 3, kinds: ['message'] });
  const call = { acknowledged: false };
  void client.add('b').then(() => (call.acknowledged = true));
  await c.run(100);
  assert.equal(call.acknowledged, false);
  c.partition([1, 2], [3]);
  c.network.losses.length = 0;
  const keysOn = (node: NodeId): Promise<unknown> => c.use(notes, node, { timeout: 600_000 }).all();
  return { c, call, keysOn };
}

/** Node 3 returns before the others have formed a ring without it, and hears only the first messages of the common one. */
async function rejoinHearing(c: SimulatedCluster, messages: number): Promise<void> {
  const members = (): number => c.node(3).view!.members.length;
  for (const id of [1, 2]) c.node(id).process.pause(PAUSE_MS);
  assert.ok(await c.runUntil(() => members() === 1));
  c.heal();
  let heard = 0;
  c.network.filter = (_, to, bytes) =>
    to !== 3 || members() < 3 || bytes[3] !== MESSAGE_TYPE || heard++ < messages;
  assert.ok(await c.runUntil(() => members() === 3));
  await c.run(30);
}

describe('a call in flight when the ring changes', function () {
  this.timeout(60_000);

  it('is on the disks of the new epoch when that acknowledges it', async () => {
    const { c, call, keysOn } = await withCallInFlight(true);
    for (const id of [1, 2]) c.disk(id).latency = SYNC_MS;
    assert.ok(await c.runUntil(() => call.acknowledged));
    for (const id of [1, 2]) c.disk(id).keepsUnsynced = false;
    for (const id of [1, 2]) c.crash(id);
    c.heal();
    for (const id of [1, 2]) {
      c.start(id);
      await c.settled();
    }
    for (const id of c.ids) assert.deepEqual(await keysOn(id), ['a', 'b']);
  });

  it('waits for every member of the new ring', async () => {
    for (let messages = 0; ; messages++) {
      const { c, call } = await withCallInFlight(false);
      await rejoinHearing(c, messages);
      if (!c.node(1).synchronised) continue;
      assert.deepEqual([c.node(3).synchronised, call.acknowledged], [false, false]);
      c.network.filter = () => true;
      return assert.ok(await c.runUntil(() => call.acknowledged, 1000));
    }
  });
});
