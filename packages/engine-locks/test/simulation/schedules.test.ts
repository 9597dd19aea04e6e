import assert from 'node:assert/strict';
import { bugs } from '../schedules/bugs.js';
import { runSchedule } from '../schedules/schedule.js';

const SEEDS = 60;
/** The most schedules that a planted bug may survive. */
const MOST = 200;

describe('random schedules', function () {
  this.timeout(600_000);

  it(`never give a lock to two programs, and forget nobody (seeds 1 to ${SEEDS})`, async () => {
    let grants = 0;
    for (let seed = 1; seed <= SEEDS; seed++) {
      const outcome = await runSchedule(seed);
      assert.deepEqual(outcome.violations, [], `seed ${seed}`);
      grants += outcome.grants;
    }
    assert.ok(grants > 5 * SEEDS, `only ${grants} locks were given`);
  });

  for (const [what, engine] of Object.entries(bugs)) {
    it(`find an engine that ${what}`, async () => {
      for (let seed = 1; seed <= MOST; seed++)
        if ((await runSchedule(seed, engine)).violations.length > 0) return;
      assert.fail(`${MOST} schedules have not found it`);
    });
  }
});
