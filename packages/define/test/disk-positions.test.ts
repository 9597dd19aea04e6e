import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { defineEngine, table } from '@coterie/sdk/define';
import { EngineDurability } from '../../core/dist/engines/engine-durability.js';
import { started } from './defined-engines.js';

const notes = defineEngine({
  name: 'notes',
  tables: { rows: table<string>() },
  commands: { set: ({ rows }, key: string) => void rows.set(key, 'text') },
});

// A member acknowledges a write when a majority has reported its position, so all releases in a ring must count alike.
describe('The positions that the disk of a new engine reports', () => {
  afterEach(() => mock.restoreAll());

  it('are those of 0.1.11, which counts each message as a change until the first table exists', async () => {
    const report = mock.method(EngineDurability.prototype, 'report');
    const c = await started([notes], { nodes: 1 });
    const client = c.use(notes);
    const positions: (number | undefined)[] = [];
    for (const key of ['a', 'b', 'c']) {
      await client.set(key);
      positions.push(report.mock.calls.at(-1)?.arguments[1]);
    }
    assert.deepEqual(positions, [5, 6, 7]);
  });
});
