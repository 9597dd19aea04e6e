import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { cluster, type ClusterOptions, type SimulatedCluster } from '@coterie/testkit';
import { problems } from './desk.js';

function notesOf(choice: { durable?: boolean } = {}) {
  return defineEngine({
    name: 'desk',
    ...choice,
    tables: { rows: table<boolean>() },
    commands: { put: ({ rows }, key: string) => void rows.set(key, true) },
    queries: { size: ({ rows }) => rows.size },
  });
}

const inMemory = (names: string) => ({ system: { memory_engines: names } });

describe('The durability of an engine with tables', () => {
  async function written(
    engine: ReturnType<typeof notesOf>,
    options: Partial<ClusterOptions>,
  ): Promise<SimulatedCluster> {
    const c = cluster({ nodes: 1, plugins: [engine], ...options });
    c.start();
    await c.settled();
    await c.use(engine).put('a');
    return c;
  }

  for (const [what, choice, options, isKept] of [
    ['by default', {}, {}, true],
    ['without a folder', {}, { folders: false }, false],
    ['with "durable: false"', { durable: false }, {}, false],
    ['if system.memory_engines lists it', {}, { config: inMemory('web, desk') }, false],
    ['if that setting lists only similar names', {}, { config: inMemory('desks des') }, true],
    [
      'with "durable: true", although that setting lists it',
      { durable: true },
      { config: inMemory('desk') },
      true,
    ],
  ] as const)
    it(`${isKept ? 'keeps' : 'drops'} the rows in a restart ${what}`, async () => {
      const engine = notesOf(choice);
      const c = await written(engine, options);
      c.restart(1);
      await c.settled();
      assert.equal(await c.use(engine).size(), Number(isKept));
    });

  it('does not keep the rows of callers that were present when all nodes stopped', async () => {
    const presence = defineEngine({
      name: 'presence',
      tables: { present: table<boolean>(), visitors: table<boolean>() },
      commands: {
        join({ present, visitors, caller }) {
          present.set(caller, true);
          visitors.set(caller, true);
        },
      },
      queries: { sizes: ({ present, visitors }) => [present.size, visitors.size] },
      gone: ({ present, caller }) => void present.delete(caller),
    });
    for (const nodes of [1, 3]) {
      const c = cluster({ nodes, plugins: [presence] });
      c.start();
      await c.settled();
      for (const node of c.ids) await c.use(presence, node).join();
      for (const node of c.ids) c.crash(node);
      c.start();
      await c.settled();
      await c.run(1000);
      assert.deepEqual(await c.use(presence).sizes(), [0, nodes]);
    }
  });

  it('is no problem if all voters decide alike', async () => {
    for (const options of [{}, { folders: false }]) {
      const c = await written(notesOf(), { nodes: 3, ...options });
      assert.doesNotMatch(await problems(c), /only in memory/);
    }
  });

  it('names the voters whose code is in memory, while others store the data', async () => {
    const [stored, volatile] = [notesOf(), notesOf({ durable: false })];
    const c = await written(stored, { nodes: 3, plugins: (node) => [node === 1 ? stored : volatile] });
    assert.match(await problems(c), /desk keeps its data only in memory on nodes 2, 3,/);
  });
});
