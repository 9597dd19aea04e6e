import assert from 'node:assert/strict';
import { describeWith } from '@coterie/test-support';
import { RECOVER } from '../scenarios.js';
import { NEEDS } from './driver.js';
import { TEST_TIMEOUT_MS, Trial } from './trial.js';

const OTHERS = [1, 2, 4, 5];
/** The ring retries the excluded node three times meanwhile. */
const SECONDS = 15;

describeWith(NEEDS, 'A voter that reaches only one of three voters and two non-voters', function () {
  this.timeout(TEST_TIMEOUT_MS);

  it('is the only member that stops writing, and catches up after the repair', () =>
    Trial.of({ size: 5, nonVoters: [4, 5], host: 'member', replication: 'tables' }, async (trial) => {
      const { driver, run } = trial;
      await trial.play(RECOVER);
      await Promise.all([5, 2, 4].map((other) => driver.hosts.cut(3, other)));
      const othersServe = async (): Promise<boolean> =>
        (await run.workload.use(OTHERS)).length === OTHERS.length;
      await trial.until(
        'a ring without node 3',
        async () => !(await driver.status(3)).ready && othersServe(),
      );

      let served = 0;
      for (let second = 0; second < SECONDS; second++) {
        const [all] = await Promise.all([othersServe(), driver.sleep(1000)]);
        if (all) served++;
      }
      assert.ok(served >= SECONDS - 3, `all four served in ${served} of ${SECONDS} seconds`);
      await driver.hosts.heal();
      await trial.play(RECOVER);
    }));
});
