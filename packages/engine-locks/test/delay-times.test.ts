import assert from 'node:assert/strict';
import type { NodeEvent, Session } from '@coterie/sdk';
import { ManualTime } from '@coterie/test-support/manual-time';
import { GRACE_MS, TAKEOVER_DELAY_MS } from '../../engine-sam/dist/singleton/timing.js';
import { DeviceDelay } from '../dist/device-delay.js';
import { LockDelay } from '../dist/lock-delay.js';
import * as timing from '../dist/timing.js';

describe('The times of a lock', () => {
  it('let a holder kill its program before the lock moves', () => {
    assert.deepEqual(
      { ...timing },
      {
        LOCK_DELAY_MS: 200,
        PROGRAM_GRACE_MS: 400,
        PROGRAM_DELAY_MS: 1000,
        STOP_GRACE_MS: 4000,
        STOP_WAIT_MS: 5000,
      },
    );
  });

  it("are the same for a program under a lock as for sam's singletons", () => {
    assert.deepEqual([timing.PROGRAM_GRACE_MS, timing.PROGRAM_DELAY_MS], [GRACE_MS, TAKEOVER_DELAY_MS]);
  });
});

describe('The lock-delay', () => {
  let time: ManualTime;
  let delay: LockDelay;
  /** The locks that were still covered each time that the end was announced. */
  let ends: string[][];
  const covered = (): string[] => ['a', 'b', 'ab'].filter((name) => delay.covers(name));

  beforeEach(() => {
    [time, ends] = [new ManualTime(), []];
    delay = new LockDelay(time, 200, () => ends.push(covered()));
  });

  it('covers only its lock, for exactly its time, and is over when it announces that', () => {
    delay.begin('a');
    time.advance(199);
    assert.deepEqual([covered(), ends], [['a'], []]);
    time.advance(1);
    assert.deepEqual(ends, [[]]);
  });

  it('gives the whole time to a holder that loses its lock during the delay', () => {
    for (const name of ['a', 'b', 'b']) {
      delay.begin(name);
      time.advance(199);
      assert.ok(delay.covers(name));
    }
    time.advance(1);
    assert.deepEqual(ends, [[]]);
  });
});

describe('The lock-delay with a quorum device', () => {
  /** Node 2 holds the lock `a`, and node 3 holds `b`. Nobody holds `free`. */
  const HELD = [
    { name: 'a', owner: { node: 2 } as Session },
    { name: 'b', owner: { node: 3 } as Session },
  ];
  const ALL = ['a', 'b', 'free'];
  let time: ManualTime;
  let cluster: { quorate: boolean; synchronising: boolean; failureTimeouts?: { consensus: number } };
  let votes: { device?: () => { contested: boolean; timeout: number } | undefined };
  let delay: DeviceDelay;
  let logged: string[];
  let ends: number;

  const covered = (): string[] => ALL.filter((name) => delay.covers(name));
  const evict = (evicted: number): void => delay.sessionsEnded(({ node }) => node === evicted);
  const setDevice = (contested: boolean, timeout = 10_000): void =>
    void (votes.device = () => ({ contested, timeout }));
  const join = (from: number, goodbye: boolean): void =>
    delay.follow({ kind: 'join', from, goodbye } as NodeEvent);

  function setQuorum(quorate: boolean): void {
    cluster.quorate = quorate;
    delay.quorumChanged(quorate);
  }

  function synchronise(ms: number, first: () => void): void {
    cluster.synchronising = true;
    first();
    time.advance(ms);
    cluster.synchronising = false;
    delay.update();
  }

  function assertCovers(names: readonly string[], ms: number): void {
    const before = ends;
    time.advance(ms - 1);
    assert.deepEqual([covered(), ends], [names, before]);
    time.advance(1);
    assert.deepEqual([covered(), ends], [[], before + 1]);
  }

  function assertIdle(): void {
    const before = ends;
    assert.deepEqual(covered(), []);
    time.advance(60_000);
    assert.equal(ends, before);
  }

  /** A node whose ring has had quorum, and whose device is contested from now on. */
  function hasRun(): void {
    setDevice(false);
    setQuorum(true);
    setDevice(true);
  }

  beforeEach(() => {
    [time, cluster, votes, logged, ends] = [
      new ManualTime(),
      { quorate: false, synchronising: false },
      {},
      [],
      0,
    ];
    time.advance(100_000);
    const log = { info: (line: string) => logged.push(line) };
    const table = {
      heldBy: (ended: (owner: Session) => boolean) => HELD.filter(({ owner }) => ended(owner)),
    };
    const ports = { cluster, votes, clock: time, timers: time, log };
    delay = new DeviceDelay(ports as never, table as never, () => ends++);
  });

  it('covers nothing without a device', () => {
    setQuorum(true);
    evict(2);
    assertIdle();
    votes.device = () => undefined;
    evict(2);
    assertIdle();
  });

  it('covers nothing while no holder is evicted', () => {
    hasRun();
    assertIdle();
    evict(4);
    assertIdle();
  });

  it("covers an evicted node's locks for the device's timeout and the usual delay", () => {
    hasRun();
    evict(2);
    assertCovers(['a'], 10_200);
    assert.match(logged.join(), /so their locks are granted in 10200 ms$/);
  });

  it("covers them only for the usual delay if the other side cannot have the device's vote", () => {
    hasRun();
    setDevice(false);
    evict(2);
    assertCovers(['a'], 200);
  });

  it("waits for `consensus` in place of the first half of the device's timeout, if that is longer", () => {
    hasRun();
    for (const [consensus, ms] of [
      [4999, 10_200],
      [7000, 12_200],
    ] as const) {
      cluster.failureTimeouts = { consensus };
      evict(2);
      assertCovers(['a'], ms);
    }
  });

  it('counts the first half from the eviction, and the second half not before the verdict', () => {
    hasRun();
    synchronise(3000, () => evict(2));
    assertCovers(['a'], 7200);
    synchronise(8000, () => evict(2));
    assertCovers(['a'], 5200);
  });

  it('does not end while a later eviction waits for its verdict', () => {
    hasRun();
    evict(2);
    synchronise(20_000, () => evict(3));
    assertCovers(['a', 'b'], 5200);
  });

  it('is neither prolonged by a ring without an eviction, nor shortened by a later eviction', () => {
    hasRun();
    evict(2);
    synchronise(1000, () => undefined);
    setDevice(true, 100);
    evict(3);
    assertCovers(['a', 'b'], 9200);
  });

  it('covers all locks when the node first gains quorum, and when it regains quorum', () => {
    setDevice(true);
    for (let round = 0; round < 2; round++) {
      delay.update();
      assertIdle();
      setQuorum(true);
      assertCovers(ALL, 10_200);
      setQuorum(false);
    }
    assert.match(logged[0]!, /so locks are granted/);
  });

  it('goes on covering all locks after a further eviction', () => {
    setDevice(true);
    setQuorum(true);
    time.advance(1000);
    evict(2);
    assertCovers(ALL, 10_200);
  });

  it('ends after the usual delay when the other side has returned', () => {
    setDevice(true);
    setQuorum(true);
    synchronise(1000, () => setDevice(false));
    assertCovers(ALL, 200);
    delay.update();
    assertIdle();
  });

  it('does not cover the locks of a node that has said goodbye, but those of the others', () => {
    hasRun();
    join(2, true);
    delay.follow({ kind: 'another', from: 2 } as never);
    delay.follow({ kind: 'another', from: 3, goodbye: true } as never);
    delay.sessionsEnded(() => true);
    assertCovers(['b'], 10_200);
  });

  it('forgets a goodbye when the node joins again, and when the ring has synchronised', () => {
    hasRun();
    for (const forget of [() => join(2, false), () => delay.follow({ kind: 'synchronised' } as NodeEvent)]) {
      join(2, true);
      forget();
      evict(2);
      assertCovers(['a'], 10_200);
    }
  });
});
