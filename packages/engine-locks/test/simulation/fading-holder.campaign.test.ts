import assert from 'node:assert/strict';
import { explore } from '@coterie/test-support';
import { drawPlan, runPlan } from './fading-holder.js';

describe('a lock of a lossy node that stops sending and receiving', () => {
  explore('never has two holders', 7, async (seed) => {
    assert.equal(await runPlan(drawPlan(seed), seed), 0);
  });
});
