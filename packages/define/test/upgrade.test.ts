import assert from 'node:assert/strict';
import { defineEngine, table, type EngineDefinition } from '@coterie/sdk/define';
import { agreed, deployed, restart, started } from './defined-engines.js';

const v1 = defineEngine({
  name: 'tally',
  durable: true,
  state: () => ({ sum: 0 }),
  commands: {
    add: ({ state }, amount: number) => (state.sum += amount),
    later: ({ after }, milliseconds: number) => after(milliseconds, 'add', 1000),
  },
  queries: { sum: ({ state }) => state.sum },
});

const sum = (amounts: readonly number[]): number => amounts.reduce((a, b) => a + b, 0);

const v2 = defineEngine({
  name: 'tally',
  durable: true,
  upgrade: { from: v1, migrate: (old) => ({ amounts: [old.sum] }) },
  state: () => ({ amounts: [] as number[] }),
  commands: { add: ({ state }, amount: number) => (state.amounts.push(amount), sum(state.amounts)) },
  queries: { sum: ({ state }) => sum(state.amounts), count: ({ state }) => state.amounts.length },
});

/** Three nodes with the first version. The test changes what each runs from its next start on. */
async function installed(folders = true) {
  const code = new Map<number, EngineDefinition>();
  const c = await started((id) => [code.get(id) ?? v1], { folders });
  const states = () => c.nodes.map((node) => node.engine((code.get(node.id) ?? v1).engine).state);
  const install = (id: number, definition: EngineDefinition) => (code.set(id, definition), restart(c, id));
  return { c, code, states, install };
}

describe('an upgrade of a defined engine', () => {
  it('runs the earlier version until the last node has the later one, and then migrates once', async () => {
    const { c, states, install } = await installed();
    const clients = c.ids.map((id) => c.use(v2, id));
    await c.use(v1).later(60_000);
    for (const id of [3, 1]) {
      await install(id, v2);
      await Promise.all(clients.map((client) => client.add(1)));
      await assert.rejects(clients[id - 1]!.count(), { message: /version 1 is in force/ });
    }
    assert.deepEqual(states(), [{ sum: 6 }, { sum: 6 }, { sum: 6 }]);
    await install(2, v2);
    assert.equal(await clients[1]!.count(), 1);
    assert.equal(await c.use(v1, 2).add(4), 10);
    await c.run(60_000);
    assert.deepEqual(await agreed(c, v2), { amounts: [6, 4, 1000] });
  });

  it('can be taken back before the migration', async () => {
    const { c, states, install } = await installed();
    await install(1, v2);
    await c.use(v2, 1).add(5);
    await install(1, v1);
    assert.equal(await c.use(v1, 1).add(1), 6);
    assert.deepEqual(states(), [{ sum: 6 }, { sum: 6 }, { sum: 6 }]);
  });

  it('disables earlier code that comes after the migration, and the others continue', async () => {
    const { c, code, install } = await installed();
    await c.use(v1).add(1);
    c.crash(3);
    await install(1, v2);
    await install(2, v2);
    assert.equal(await c.use(v2, 1).add(2), 3);
    c.start(3);
    await c.settled();
    await c.run(1000);
    assert.ok(c.node(3).log.some((line) => line.includes("state has version 2, and this node's code has 1")));
    assert.match(
      String(c.node(3).executive.database.get('runtime.services.tally.held')?.value),
      /^its state has version 2/,
    );
    assert.doesNotMatch(c.node(3).log.join('\n'), /threw/);
    await assert.rejects(c.use(v1, 3, { timeout: 1000 }).sum(), { code: 'COTERIE_E_CALL_TIMEOUT' });
    assert.equal(await c.use(v2, 2).add(4), 7);
    code.set(3, v2);
    c.restart(3);
    assert.deepEqual(await agreed(c, v2), { amounts: [1, 2, 4] });
  });

  it('keeps the earlier version and its state if the migration throws, until a later version comes', async () => {
    const { c, states, install } = await installed();
    const rest = { name: 'tally', durable: true, state: () => ({ total: 0 }), commands: {} };
    const broken = defineEngine({
      ...rest,
      upgrade: {
        from: v1,
        migrate(old): never {
          old.sum = -1;
          throw new Error('oops');
        },
      },
    });
    await c.use(v1).add(1);
    for (const id of c.ids) await install(id, broken);
    assert.equal(await c.use(v1).add(1), 2);
    assert.ok(c.node(1).log.some((line) => line.includes('version 1 stays in force')));
    const mended = defineEngine({
      ...rest,
      version: 3,
      upgrade: { from: v1, migrate: (old) => ({ total: old.sum }) },
    });
    for (const id of [1, 2]) await install(id, mended);
    assert.deepEqual(states(), [{ sum: 2 }, { sum: 2 }, { sum: 2 }]);
    await install(3, mended);
    assert.deepEqual(await agreed(c, mended), { total: 2 });
  });

  it('replays a journal with the version that has written it', async () => {
    const { c, code } = await installed();
    for (let n = 0; n < 40; n++) await c.use(v1).add(1);
    for (const id of c.ids) c.crash(id);
    for (const id of c.ids) code.set(id, v2);
    c.start();
    assert.equal(await c.use(v2).add(2), 42);
    assert.deepEqual(await agreed(c, v2), { amounts: [40, 2] });
  });

  describe('that forgets to raise the version', () => {
    const renamed = defineEngine({
      name: 'tally',
      durable: true,
      state: () => ({ sum: 0 }),
      commands: { increase: ({ state }, amount: number) => (state.sum += amount) },
    });

    it('finds a snapshot after an orderly stop', async () => {
      const { c, code } = await installed();
      await c.use(v1).add(5);
      for (const id of c.ids) c.leave(id);
      assert.ok(await c.runUntil(() => c.nodes.length === 0));
      for (const id of c.ids) code.set(id, renamed);
      c.start();
      assert.equal(await c.use(renamed).increase(1), 6);
    });

    it('does not start on a journal that it cannot replay, which stays whole', async () => {
      const { c, code } = await installed();
      await c.use(v1).add(5);
      for (const id of c.ids) c.crash(id);
      for (const id of c.ids) code.set(id, renamed);
      c.start();
      assert.ok(await c.runUntil(() => c.nodes.length === 0));
      assert.match(c.trace.text(), /journal/);
      code.clear();
      c.start();
      assert.equal(await c.use(v1).sum(), 5);
    });
  });
});

describe('migrate amid a rollout', () => {
  const rowsOf = (...migrations: { up: (row: number) => number; down: (row: number) => number }[]) =>
    defineEngine({
      name: 'rows',
      tables: { rows: table<number>({ migrations }) },
      commands: { put: ({ rows }) => void rows.set('a', 1) },
    });

  it('is refused on a node with the old code too', async () => {
    const [earlier, later] = [rowsOf(), rowsOf({ up: (row) => 100 * row, down: (row) => row / 100 })];
    const { c, install } = await deployed(earlier);
    await c.use(earlier).put();
    await install(later, [2]);
    for (const node of c.ids) await assert.rejects(c.use(later, node).migrate(), /these do not: 1, 3$/);
  });
});
