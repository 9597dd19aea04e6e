import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { deployed } from './defined-engines.js';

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
