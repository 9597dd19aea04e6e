import assert from 'node:assert/strict';
import { RING_EVENTS, WORK_EVENTS, type ProtocolEvent } from './events.js';
import { runSeed } from './run.js';

const SEEDS = 40;
/** These are tried first, because they suffice until the generator or the product changes. */
const RICH_SEEDS = [28, 23, 13, 12];

describe('The service campaign', function () {
  this.timeout(600_000);

  it(`strikes at each kind of event within ${SEEDS} seeds`, async () => {
    const missing = new Set<ProtocolEvent>([...RING_EVENTS, ...WORK_EVENTS]);
    for (const seed of new Set([...RICH_SEEDS, ...Array.from({ length: SEEDS }, (_, i) => i + 1)])) {
      if (missing.size === 0) break;
      const outcome = await runSeed(seed);
      assert.equal(outcome.violation, undefined, `seed ${seed}: ${outcome.violation?.message}`);
      for (const event of outcome.struck) missing.delete(event);
    }
    assert.deepEqual([...missing], []);
  });

  it('repeats a seed exactly', async () => {
    const [first, other, again] = [await runSeed(6), await runSeed(4), await runSeed(6)];
    assert.deepEqual(again, first);
    assert.notEqual(other.hash, first.hash);
  });
});
