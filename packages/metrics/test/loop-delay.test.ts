import assert from 'node:assert/strict';
import { ManualTime } from '@coterie/test-support';
import { LoopDelay } from '../dist/loop-delay.js';

/** The histogram after ten samples of the ring, each of which was 3 ms late. */
function countsBeside(intervalMs: number): number[] {
  const time = new ManualTime();
  const loop = new LoopDelay(time, time);
  loop.start();
  for (let sample = 0; sample < 10; sample++) {
    time.advance(intervalMs);
    loop.add(intervalMs, 3);
  }
  return [...loop.delays.counts.subarray(0, 2)];
}

describe('the delay of the event loop', () => {
  it('comes from the samples of the ring alone if they are frequent', () => {
    assert.deepEqual(countsBeside(80), [0, 10]);
  });

  it('comes from its own timer otherwise', () => {
    assert.deepEqual(countsBeside(600), [60, 0]);
  });
});
