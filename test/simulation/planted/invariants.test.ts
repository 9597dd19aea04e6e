import assert from 'node:assert/strict';
import { replicationBugs } from './bugs/replication.js';
import type { Result } from './programs/invariants.js';
import { withPlanted } from './with-planted.js';

const program = new URL('programs/invariants.js', import.meta.url);
const run = (bug: string | undefined): Promise<Result> => withPlanted(bug, program, null);

describe('The assertions of replication', function () {
  this.timeout(300_000);

  it('hold without a planted bug', async () =>
    assert.deepEqual(await run(undefined), { violations: [], suspended: [], stored: [1, 2, 3] }));

  for (const { name, found } of replicationBugs)
    it(`suspend the engine with ${name}`, async () => {
      const { violations, suspended } = await run(name);
      assert.match(violations.join('\n'), new RegExp(found));
      assert.notDeepEqual(suspended, []);
    });

  it('keep the stores that have the acknowledged write', async () => {
    const { suspended, stored } = await run('worst-state-wins');
    assert.deepEqual({ suspended, stored }, { suspended: [1, 2], stored: [1, 2] });
  });
});
