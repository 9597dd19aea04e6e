import assert from 'node:assert/strict';
import { runSchedule } from '../schedules/schedule.js';

const SEEDS = 60;
const GRANTS = 300;

describe('random schedules', function () {
  this.timeout(600_000);

  it(`grant over ${GRANTS} locks within ${SEEDS} seeds`, async () => {
    let grants = 0;
    for (let seed = 1; seed <= SEEDS && grants <= GRANTS; seed++) {
      const outcome = await runSchedule(seed);
      assert.deepEqual(outcome.violations, [], `seed ${seed}`);
      grants += outcome.grants;
    }
    assert.ok(grants > GRANTS, `only ${grants} locks were given`);
  });
});
