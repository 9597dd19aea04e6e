import assert from 'node:assert/strict';
import { RING_EVENTS, WORK_EVENTS, type ProtocolEvent } from './events.js';
import { runSeed } from './run.js';

const SEEDS = 40;

describe('The service layer under faults', function () {
  this.timeout(600_000);

  it(`keeps its promises in ${SEEDS} seeds, which strike at each kind of event`, async () => {
    const struck = new Set<ProtocolEvent>();
    for (let seed = 1; seed <= SEEDS; seed++) {
      const outcome = await runSeed(seed);
      assert.equal(outcome.violation, undefined, `seed ${seed}: ${outcome.violation?.message}`);
      for (const event of outcome.struck) struck.add(event);
    }
    assert.deepEqual(
      [...RING_EVENTS, ...WORK_EVENTS].filter((event) => !struck.has(event)),
      [],
    );
  });

  it('repeats a seed exactly', async () => {
    const [first, other, again] = [await runSeed(3), await runSeed(4), await runSeed(3)];
    assert.deepEqual(again, first);
    assert.notEqual(other.hash, first.hash);
  });
});
