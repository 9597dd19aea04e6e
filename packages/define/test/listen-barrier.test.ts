import assert from 'node:assert/strict';
import { ListenBarrier } from '../dist/client/listen-barrier.js';

describe('The barrier behind a subscription', () => {
  let barrier: ListenBarrier;

  function passesWith(query: number): boolean {
    barrier.answered(query);
    return barrier.hasPassed;
  }

  beforeEach(() => (barrier = new ListenBarrier()));

  it('passes only with the answer to a query that was sent after the last new name', () => {
    barrier.asked(1);
    barrier.listening(['a']);
    barrier.asked(2);
    barrier.listening(['a', 'b']);
    barrier.asked(3);
    assert.deepEqual([1, 2, 3, 4].map(passesWith), [false, false, true, true]);
  });

  it('is needed again on a new link, but not for fewer names', () => {
    assert.equal(barrier.hasPassed, true);
    barrier.listening(['a', 'b']);
    barrier.asked(1);
    barrier.answered(1);
    barrier.listening(['a']);
    assert.equal(barrier.hasPassed, true);
    barrier.reset();
    barrier.listening(['a']);
    assert.equal(passesWith(1), false);
  });

  it('remembers no query while it is not needed, and no name after a reset', () => {
    barrier.asked(1);
    barrier.reset();
    assert.deepEqual(barrier, new ListenBarrier());
  });
});
