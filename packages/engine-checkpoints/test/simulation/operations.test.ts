import assert from 'node:assert/strict';
import { CheckpointsEngine } from '@coterie/engine-checkpoints';
import { custodianOf } from '../campaign/plants.js';
import { runOperations } from '../operations/schedule.js';

const [FIRST, LAST] = [1, 30];
/** A planted bug has to be found within so many schedules. */
const SEARCH = 300;

/** The part of the SDK's `EpochTracker` that the bugs change. */
interface EpochTracker {
  handOver(): boolean;
  verdict(): { kind: string; reason: string };
}

const plants: Readonly<Record<string, Partial<EpochTracker>>> = {
  'a node that leaves without a hand-over': { handOver: () => true },
  'writes on every ring with quorum': { verdict: () => ({ kind: 'writable', reason: '' }) },
};

describe('checkpoints under restarts, rollouts and faults', function () {
  this.timeout(600_000);

  it(`keep every acknowledged write, with versions that grow (seeds ${FIRST} to ${LAST})`, async () => {
    let writes = 0;
    for (let seed = FIRST; seed <= LAST; seed++) {
      const outcome = await runOperations(seed);
      assert.deepEqual(outcome.violations, [], `seed ${seed}`);
      writes += outcome.writes;
    }
    assert.ok(writes > 20 * (LAST - FIRST), `only ${writes} writes were acknowledged`);
  });

  for (const [what, bug] of Object.entries(plants)) {
    it(`would show ${what}`, async () => {
      for (let seed = FIRST; seed <= SEARCH; seed++) {
        const { violations } = await runOperations(seed, (c, id) => {
          Object.assign(custodianOf(c.node(id).engine(CheckpointsEngine)), bug);
        });
        if (violations.some((violation) => violation.includes('has lost writes'))) return;
      }
      assert.fail(`${SEARCH} schedules have not found it`);
    });
  }
});
