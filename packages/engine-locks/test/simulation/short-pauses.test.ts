import assert from 'node:assert/strict';
import { ROOT } from '@coterie/test-support';
import { releasedProject } from '@coterie/test-support/projects/released';
import { simulatorIn } from './short-pauses.js';

describe('a lock whose holder is paused for up to 500 ms', function () {
  this.timeout(900_000);

  for (const roundTripMs of [1, 60, 120, 150])
    it(`is lost no more often than in the previous release, at a round trip of ${roundTripMs} ms`, async () => {
      const current = await simulatorIn(process.env['SCENARIO_PROJECT'] ?? ROOT);
      const previous = await simulatorIn(await releasedProject());
      let [lost, lostBefore] = [0, 0];
      for (let seed = 1; seed <= 10; seed++) {
        const plan = { seed, roundTripMs, isCutOff: seed % 2 === 0, longestPauseMs: 500 };
        const { isLost, overlaps } = await current(plan);
        assert.equal(overlaps, false, `seed ${seed}`);
        lost += Number(isLost);
        lostBefore += Number((await previous(plan)).isLost);
      }
      // The fixed limit keeps a regression of the previous release from becoming the standard.
      assert.ok(lost <= Math.min(1, lostBefore), `${lost} locks were lost, and ${lostBefore} before`);
    });
});
