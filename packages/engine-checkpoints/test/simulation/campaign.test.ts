import assert from 'node:assert/strict';
import { plants, type Plant } from '../campaign/plants.js';
import { runSchedule } from '../campaign/schedule.js';

const SCHEDULES = 60;
/** A planted bug has to be found within so many schedules. */
const SEARCH = 400;

describe('checkpoints under random faults', function () {
  this.timeout(600_000);

  it(`keep every answered change in ${SCHEDULES} schedules, and are equal at the end`, async () => {
    for (let seed = 1; seed <= SCHEDULES; seed++)
      assert.deepEqual(await runSchedule(seed), [], `seed ${seed}`);
  });

  for (const [seed, what] of [
    [13_313, 'minorities of four nodes merge'],
    [16_386, 'minorities of five nodes merge'],
    [16_693, 'an answer arrives as the ring changes'],
  ] as const)
    it(`keep every answered change when ${what}`, async () => assert.deepEqual(await runSchedule(seed), []));

  for (const plant of Object.keys(plants) as Plant[]) {
    it(`would show ${plant}`, async () => {
      let seed = 1;
      while (seed <= SEARCH && (await runSchedule(seed, plant)).length === 0) seed++;
      assert.ok(seed <= SEARCH, `${SEARCH} schedules have not found it`);
    });
  }
});
