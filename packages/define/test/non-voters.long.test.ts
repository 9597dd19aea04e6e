import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import type { ClusterOptions, SimulatedCluster } from '@coterie/testkit';
import { deployed, started } from './defined-engines.js';

const MIB = 1024 * 1024;
const VOTERS = [1, 2, 3];
const FIVE = {
  nodes: 5,
  nodelist: { 4: { quorum_votes: 0 }, 5: { quorum_votes: 0 } },
} satisfies ClusterOptions;

const notesOf = (
  durable: boolean,
  migrations: { up: (row: string) => string; down: (row: string) => string }[] = [],
) =>
  defineEngine({
    name: 'notes',
    durable,
    tables: { notes: table<string, number>({ migrations }) },
    commands: { put: ({ notes }, key: number, size = 1) => void notes.set(key, 'x'.repeat(size as number)) },
    queries: { size: ({ notes }) => notes.size },
  });
const stored = notesOf(true);
const inMemory = notesOf(false);

async function stop(c: SimulatedCluster, nodes: readonly number[], gapMs = 0): Promise<void> {
  for (const node of nodes) {
    c.leave(node);
    await c.run(gapMs);
  }
  assert.ok(await c.runUntil(() => nodes.every((node) => c.alive(node) === undefined), 60_000));
}

function waiting(c: SimulatedCluster): string {
  return String(c.node(1).executive.database.get('runtime.state.waiting')?.value);
}

describe('non-voters', function () {
  this.timeout(120_000);

  it('with a small heap suspend the engine, and limit no voter', async () => {
    const memory = (node: number) => ({
      heapBytes: (node === 4 ? 16 : 1024) * MIB,
      processBytes: 4096 * MIB,
    });
    const c = await started([stored], { ...FIVE, memory });
    for (let key = 0; key < 12; key++) await c.use(stored, 1).put(key, 300_000);
    assert.match(c.node(4).log.join('\n'), /does not fit into this node/);
    assert.equal(await c.use(stored, 5).size(), 12);
  });

  it("with hung disks stop no acknowledgement, also beside a voter's", async () => {
    const c = await started([stored], FIVE);
    await c.use(stored, 1).put(1);
    for (const node of [3, 4, 5]) c.disk(node).hang();
    await c.use(stored, 1, { timeout: 2000 }).put(2);
    c.disk(2).hang();
    for (const node of [4, 5]) c.disk(node).resume();
    await assert.rejects(c.use(stored, 1, { timeout: 2000 }).put(3), { code: 'COTERIE_E_CALL_TIMEOUT' });
  });

  for (const order of [
    [1, 2, 3, 4, 5],
    [5, 4, 3, 2, 1],
    [1, 4, 2, 3, 5],
  ])
    for (const gapMs of [0, 30, 600])
      it(`are not awaited after a stop of all, in the order ${order.join(' ')}, ${gapMs} ms apart`, async () => {
        const c = await started([inMemory], FIVE);
        await c.use(inMemory, 1).put(1);
        await stop(c, order, gapMs);
        c.start(...VOTERS);
        assert.equal(await c.use(inMemory, 1, { timeout: 5000 }).size(), 0);
      });

  it('are awaited while one may still run with the last copy', async () => {
    const c = await started([inMemory], FIVE);
    await c.use(inMemory, 1).put(1);
    await stop(c, [1, 2, 3, 4]);
    c.partition([1, 2, 3, 4], [5]);
    c.start(...VOTERS);
    await c.run(30_000);
    assert.match(waiting(c), /notes waits for nodes? (4 )?5/);
    c.heal();
    assert.equal(await c.use(inMemory, 1).size(), 1);
  });

  it('are awaited again if one has come back and got the state', async () => {
    const c = await started([inMemory], FIVE);
    await c.use(inMemory, 1).put(1);
    await stop(c, [1]);
    await c.settled();
    c.crash(2);
    await c.settled();
    await stop(c, [4, 5]);
    c.start(5);
    await c.run(5000);
    await stop(c, [3]);
    c.partition([1, 2, 3, 4], [5]);
    c.start(...VOTERS);
    await c.run(30_000);
    assert.match(waiting(c), /notes waits for nodes? (4 )?5/);
    c.heal();
    assert.equal(await c.use(inMemory, 1).size(), 1);
  });

  it('get no delegated vote, which they would take with them', async () => {
    const c = await started([inMemory], { nodes: 4, nodelist: { 1: { quorum_votes: 0 } }, folders: false });
    await c.use(inMemory, 2).put(1);
    await stop(c, [4]);
    await c.settled();
    c.crash(1);
    c.restart(3);
    assert.equal(await c.use(inMemory, 2, { timeout: 8000 }).size(), 1);
  });

  it('that are absent hold up no migration', async () => {
    const { c, install } = await deployed(stored, FIVE);
    const later = notesOf(true, [{ up: (row) => row, down: (row) => row }]);
    await c.use(stored, 1).put(1);
    await stop(c, [4, 5]);
    await install(later, VOTERS);
    assert.match(await c.use(later, 1).migrate(), /running|done/);
  });
});
