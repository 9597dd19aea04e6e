import assert from 'node:assert/strict';
import { pretending } from '@coterie/test-support/pretend';
import { Lock, type Wish } from '../dist/client/lock.js';

describe("A program's lock", () => {
  const pretend = pretending();
  let now: number;
  let releases: number;
  let lock: Lock;
  const newLock = (): Lock => new Lock({ release: async () => void releases++ }, 'a', 'exclusive', 1n);

  beforeEach(() => {
    [now, releases, lock] = [50_000, 0, newLock()];
    pretend(performance, { now: () => now });
  });

  it('leaves 400 ms for the end of a program when it is lost, or half of a shorter grace', () => {
    const left = (grace: number | undefined): number => {
      (lock = newLock()).lose('lost', undefined, grace);
      return lock.deadline - now;
    };
    assert.deepEqual([undefined, 802, 798, 0].map(left), [400, 400, 399, 0]);
  });

  it('leaves 4 s when its node stops, which a loss can shorten but not prolong', () => {
    assert.equal(lock.deadline, Infinity);
    lock.recall();
    assert.deepEqual([lock.deadline, lock.signal.aborted], [54_000, true]);
    for (now of [51_000, 52_000]) {
      lock.lose('lost');
      assert.equal(lock.deadline, 51_400);
    }
  });

  it('is released once, also after a recall, but not after a loss', async () => {
    lock.recall();
    await Promise.all([lock[Symbol.asyncDispose](), lock[Symbol.asyncDispose]()]);
    assert.equal(releases, 1);
    const cause = new Error('closed');
    (lock = newLock()).lose('lost', cause);
    await lock.release();
    assert.deepEqual(
      [releases, lock.signal.reason.code, lock.signal.reason.cause],
      [1, 'COTERIE_E_LOCK_LOST', cause],
    );
  });

  it('cannot be lost after its release', async () => {
    await lock.release();
    lock.lose('lost');
    assert.deepEqual([lock.signal.aborted, lock.deadline], [false, Infinity]);
  });

  it('has the latest fencing token', () => {
    lock.renumber(2n);
    assert.equal(lock.fence, 2n);
  });

  it('tells of the last hundred waiters, and of new ones until it is released or lost', async () => {
    const wishes = Array.from({ length: 102 }, (_, at) => ({ mode: 'shared', at }) as Wish);
    for (const end of [() => lock.release(), async () => lock.lose('lost')]) {
      lock = newLock();
      const early = lock.wanted();
      lock.want(wishes[0]!);
      assert.equal((await early.next()).value, wishes[0]);
      for (const wish of wishes.slice(1)) lock.want(wish);
      await end();
      for (const feed of [early, lock.wanted()]) {
        const told: Wish[] = [];
        for await (const wish of feed) told.push(wish);
        assert.deepEqual(told, wishes.slice(2));
      }
    }
  });
});
