import assert from 'node:assert/strict';
import { explore } from '@coterie/test-support';
import { describeRun, runSchedule } from '@coterie/test-support/ring-campaign/index';

/** One seed in this many runs twice, to check that both runs give the same trace. */
const REPEAT = 100;

describe('random schedules', () => {
  for (const transport of [undefined, 'knet', 'udpu'] as const)
    explore(`violate no property ${transport ? `over ${transport}` : 'without sockets'}`, 7, async (seed) => {
      const run = await runSchedule(seed, transport);
      if (run.violations.length > 0) assert.fail(describeRun(run));
      if (seed % REPEAT === 0)
        assert.equal((await runSchedule(seed, transport)).trace.hash(), run.trace.hash());
    });
});
