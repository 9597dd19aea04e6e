import assert from 'node:assert/strict';
import { defineEngine, table, type TablesOf } from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { deployed, restart, started } from './defined-engines.js';

const withState = defineEngine({
  name: 'tally',
  durable: true,
  state: () => new Map<string, number>(),
  commands: { add: ({ state }, key: string) => void state.set(key, 1) },
});

const tables = { sums: table<number>() };
const commands = { add: ({ sums }: TablesOf<typeof tables>, key: string) => void sums.set(key, 1) };
const upgrading = defineEngine({
  name: 'tally',
  tables,
  commands,
  upgrade: { from: withState, migrate: (state) => ({ sums: state }) },
});
const plain = defineEngine({ name: 'tally', tables, commands });

/** What each node tells `coterie status`. */
function needs(c: SimulatedCluster): unknown[] {
  return c.nodes.map(({ executive }) => executive.database.get('runtime.services.tally.unconverted')?.value);
}

/** The nodes that have announced to this node that their data is in tables. */
function converted(c: SimulatedCluster, id: number, { engine }: { engine: unknown }): number[] {
  return (
    c.node(id).engine(engine as typeof plain.engine) as unknown as { dump(): { converted: number[] } }
  ).dump().converted;
}

describe('The conversion of an engine from a state to tables', function () {
  this.timeout(300_000);

  it('is shown and announced as due until migrate has run, and is never a problem', async () => {
    const { c, install } = await deployed(withState);
    const problems = (): string[] =>
      c.nodes.flatMap(({ executive }) => executive.database.keys('runtime.problem.'));
    await c.use(withState, 1).add('a');
    await c.run(1000);
    assert.deepEqual(
      [needs(c), converted(c, 1, withState), problems()],
      [Array(3).fill('definition'), [], []],
    );

    await install(upgrading, [1]);
    assert.deepEqual([needs(c), problems()], [['migrate', 'definition', 'definition'], []]);
    await install(upgrading, [2, 3]);
    assert.deepEqual([needs(c), converted(c, 1, upgrading), problems()], [Array(3).fill('migrate'), [], []]);

    // After a power loss, only the disks say which form the data has.
    for (const id of c.ids) c.restart(id);
    await c.use(upgrading, 1).add('b');
    assert.deepEqual([needs(c), converted(c, 1, upgrading)], [Array(3).fill('migrate'), []]);

    await c.use(upgrading, 1).migrate();
    await c.run(1000);
    assert.deepEqual(needs(c), Array(3).fill(undefined));
    await restart(c, 3);
    assert.deepEqual([needs(c), converted(c, 1, upgrading)], [Array(3).fill(undefined), [1, 2, 3]]);
  });

  for (const [title, definition] of [
    ['has only ever had tables', plain],
    ['has an upgrade, but has never stored a state', upgrading],
  ] as const)
    it(`is not due for an engine that ${title}`, async () => {
      const c = await started([definition]);
      assert.deepEqual([needs(c), converted(c, 1, definition)], [Array(3).fill(undefined), [1, 2, 3]]);
    });
});
