import assert from 'node:assert/strict';
import { runOperations } from '../operations/schedule.js';

const SEEDS = 30;
const WRITES = 580;

describe('random schedules of operations', function () {
  this.timeout(600_000);

  it(`have over ${WRITES} acknowledged writes within ${SEEDS} seeds`, async () => {
    let writes = 0;
    for (let seed = 1; seed <= SEEDS && writes <= WRITES; seed++) {
      const outcome = await runOperations(seed);
      assert.deepEqual(outcome.violations, [], `seed ${seed}`);
      writes += outcome.writes;
    }
    assert.ok(writes > WRITES, `only ${writes} writes were acknowledged`);
  });
});
