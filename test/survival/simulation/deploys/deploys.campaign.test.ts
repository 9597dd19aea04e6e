import assert from 'node:assert/strict';
import { explore } from '@coterie/test-support';
import { drawPlan } from './plan.js';
import { simulateDeploy, type Releases } from './platform.js';
import { releases } from './releases.js';

describe('Random deploys', () => {
  let code: Releases;
  before(async function () {
    this.timeout(600_000);
    code = await releases();
  });

  explore('give no lock two holders, keep acknowledged writes, and end', 7, async (seed) => {
    const plan = drawPlan(seed);
    const { violations, story, counts } = await simulateDeploy(plan, code);
    assert.equal(violations.size, 0, [JSON.stringify(plan), ...violations, ...story].join('\n'));
    assert.ok(counts.acknowledged > 0 && counts.grants > 0);
  });
});
