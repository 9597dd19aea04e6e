import assert from 'node:assert/strict';
import { runSchedule } from '../campaign/schedule.js';

describe('checkpoints under random faults', function () {
  this.timeout(600_000);

  for (const [seed, what] of [
    [13_313, 'minorities of four nodes merge'],
    [16_386, 'minorities of five nodes merge'],
    [16_693, 'an answer arrives as the ring changes'],
  ] as const)
    it(`keep every answered change when ${what}`, async () => assert.deepEqual(await runSchedule(seed), []));
});
