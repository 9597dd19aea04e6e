import assert from 'node:assert/strict';
import { nextFence } from '../dist/fence.js';

const first = (sequence: number): bigint => nextFence(0n, { representative: 1024, sequence });

// Members of different releases compute the tokens of one ring, so each value is part of the protocol.
describe('the fencing tokens of a ring', () => {
  it('have a range of 2 ** 36 if rings are counted', () =>
    assert.deepEqual([1, 2 ** 26 - 1].map(first), [2n ** 36n, 2n ** 62n - 2n ** 36n]));

  it('have a range of 2 ** 26 if rings are numbered by the clock', () =>
    assert.deepEqual([2 ** 26, 2 ** 26 + 1].map(first), [2n ** 62n, 2n ** 62n + 2n ** 26n]));

  it('have no range of their own after ring 2 ** 36', () => {
    assert.ok(first(2 ** 36) > first(2 ** 36 - 1));
    assert.equal(first(2 ** 36 + 1), first(2 ** 36));
  });

  it('never repeat the first one of the range', () =>
    assert.equal(nextFence(first(1), { representative: 1024, sequence: 1 }), first(1) + 1024n));

  it('are the next numbers whose lowest ten bits name the representative', () => {
    const next = (offset: bigint): bigint =>
      nextFence(first(1) + offset, { representative: 1024 + 5, sequence: 1 }) - first(1);
    assert.deepEqual([-1n, 4n, 5n, 700n].map(next), [5n, 5n, 1029n, 1029n]);
  });
});
