import assert from 'node:assert/strict';
import { areas } from './areas.js';
import { describeArea } from './describe-area.js';
import type { Result } from './schedules/invariants.js';
import { withPlanted } from './with-planted.js';

const program = new URL('schedules/invariants.js', import.meta.url);
const run = (bug: string | undefined): Promise<Result> => withPlanted(bug, program, null);

describeArea(areas.replication);

describe('The assertions of replication', function () {
  this.timeout(300_000);

  it('hold without a planted bug', async () =>
    assert.deepEqual(await run(undefined), { violations: [], suspended: [], stored: [1, 2, 3] }));

  it('keep the stores that have the acknowledged write', async () => {
    const { suspended, stored } = await run('worst-state-wins');
    assert.deepEqual({ suspended, stored }, { suspended: [1, 2], stored: [1, 2] });
  });
});
