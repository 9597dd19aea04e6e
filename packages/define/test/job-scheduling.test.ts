import assert from 'node:assert/strict';
import type { Attempt } from '../dist/ring/actions/attempt.js';
import { isGivenUp, recordFailure, recordObstacle } from '../dist/ring/work/failures.js';
import {
  abortAttempt,
  actionId,
  allLeases,
  cancelTimer,
  moveTimer,
  retryAction,
  setActionId,
} from '../dist/storage/action-rows.js';
import { encodePart } from '../dist/storage/keys.js';
import { Prefix, pairsWith, writeLine } from '../dist/storage/keyspace.js';
import { addTimer, timerWith } from '../dist/storage/timer-queue.js';
import { readValue } from '../dist/wire/values.js';
import { COMPLETED, FAILED, INTERRUPTED, JobNode, JobQueue } from './job-queue.js';

const LEASES = Prefix.leases + encodePart('work');
const timersOf = (attempts: readonly Attempt[]): number[] => attempts.map(({ timer }) => timer);
const hasFailedForGood = (q: JobQueue, timer: number): boolean => isGivenUp(timerWith(q.store, timer)!);

describe('a job in the queue', () => {
  it('starts when it is due, and not before', () => {
    const q = new JobQueue();
    assert.equal(q.one.wakesIn(), Infinity);
    q.add(100);
    assert.equal(q.one.wakesIn(), 100);
    q.time.advance(99);
    assert.deepEqual(q.one.step().leased, []);
    q.time.advance(1);
    const { leased, suspects } = q.one.step();
    assert.deepEqual([timersOf(leased), suspects, leased[0]!.isIsolated], [[1], [], false]);
  });

  it('waits for one of the slots of its action in the whole cluster', () => {
    const q = new JobQueue({ concurrency: 2 });
    for (const name of ['work', 'work', 'work', 'other']) q.add(0, name);
    const { leased } = q.one.step();
    assert.deepEqual([timersOf(leased), q.two.step().leased], [[1, 2, 4], []]);
    q.one.report(leased[2]!, COMPLETED);
    assert.deepEqual([q.two.step().leased, allLeases(q.store).length], [[], 2]);
    q.one.report(leased[1]!, COMPLETED);
    assert.deepEqual(timersOf(q.two.step().leased), [3]);
  });

  it('takes the slot of a completed job in the same record', () => {
    const q = new JobQueue({ concurrency: 1 });
    const first = q.start();
    q.add();
    q.one.end(first, COMPLETED);
    assert.equal(q.one.wakesIn(), 0);
    const { reported, leased } = q.one.step();
    assert.deepEqual([reported, timersOf(leased), allLeases(q.store)[0]!.timer], [[first], [2], 2]);
  });

  it('leaves no row behind once it has completed', () => {
    const q = new JobQueue();
    q.one.report(q.start(), INTERRUPTED);
    q.one.report(q.one.take(), FAILED);
    q.one.report(q.one.take(), COMPLETED);
    assert.deepEqual(Object.fromEntries(pairsWith(q.store, '')), {
      [Prefix.failureCount]: '0',
      [Prefix.nextTimer]: '2',
    });
  });

  it('receives an id if other code has scheduled it as a command', () => {
    const q = new JobQueue();
    q.commit(({ writes, now }) => addTimer(writes, now, 'work', 'call'));
    assert.deepEqual([q.one.take().id, actionId(q.store, 1), q.start().id], ['random', 'random', 'job 2']);
  });

  it('is not completed by an attempt of another job that had its number before a restore', () => {
    const q = new JobQueue();
    const attempt = q.start();
    q.commit(({ writes }) => setActionId(writes, 1, 'restored'));
    q.one.report(attempt, COMPLETED);
    assert.deepEqual([q.slots, actionId(q.store, 1)], [0, 'restored']);
  });

  it('is taken, renewed and reported only while the record has room', () => {
    const q = new JobQueue();
    q.add();
    q.add();
    const { leased } = q.one.step(1);
    assert.deepEqual(timersOf(leased), [1]);
    leased.push(q.one.take());
    q.time.advance(40_000);
    q.one.step(1);
    assert.deepEqual([q.dueIn(1), q.dueIn(2)], [40_000, 0]);
    assert.deepEqual(q.one.step(0).leased, []);
    for (const attempt of leased) q.one.end(attempt, COMPLETED);
    assert.deepEqual([timersOf(q.one.step(1).reported), timersOf(q.one.step(1).reported)], [[1], [2]]);
  });

  it('is left to other nodes by a node that is stopping or has no free process', () => {
    const q = new JobQueue();
    q.add();
    q.one.pool.hasRoom = false;
    q.two.runner.accepts = false;
    assert.deepEqual([q.one.wakesIn(), q.two.wakesIn()], [1000, Infinity]);
    assert.deepEqual([q.one.step().leased, q.two.step().leased], [[], []]);
  });

  /** Lets node 1 run a job for so long that it regards the action as worth sharing. */
  function withLongJobs(): JobQueue {
    const q = new JobQueue({ concurrency: 4 });
    const attempt = q.start();
    q.time.advance(2000);
    q.one.report(attempt, COMPLETED);
    for (let count = 0; count < 4; count++) q.add();
    return q;
  }

  it('is left to other nodes for a moment if jobs are long and the node holds its share of the slots', () => {
    const q = withLongJobs();
    assert.deepEqual([timersOf(q.one.step().leased), q.one.wakesIn()], [[2, 3], 300]);
    q.time.advance(299);
    assert.deepEqual([q.one.step().leased, q.one.wakesIn()], [[], 1]);
    q.time.advance(1);
    const { leased } = q.one.step();
    assert.deepEqual(timersOf(leased), [4, 5]);
    q.add();
    q.time.advance(5000);
    q.one.wakesIn();
    q.one.report(leased[0]!, COMPLETED);
    assert.equal(q.one.wakesIn(), 300, 'the wait begins when the slot becomes free');
    q.time.advance(100);
    assert.equal(q.one.wakesIn(), 200);
  });

  it('does not count the leases of other nodes towards the share of a node', () => {
    const q = withLongJobs();
    q.two.step(1);
    assert.deepEqual(timersOf(q.one.step().leased), [3, 4]);
  });

  it('is shared only among the nodes whose code may have its action', () => {
    const taken = (...codes: { names?: unknown }[]): number => {
      const q = withLongJobs();
      q.peers.codes = codes;
      return q.one.step().leased.length;
    };
    const mine = { names: ['work'] };
    assert.deepEqual(
      [taken(mine, mine), taken(mine, { names: ['worker'] }), taken(mine, { names: 7 }), taken()],
      [2, 4, 2, 4],
    );
  });
});

describe('a spare job', () => {
  /** Returns a queue with 100 jobs, in which node 1 has completed `count` other jobs of `ms` milliseconds each. */
  function afterJobs(
    count: number,
    ms: number,
    options: ConstructorParameters<typeof JobQueue>[0],
  ): JobQueue {
    const q = new JobQueue(options);
    for (let done = 0; done < count; done++) {
      const attempt = q.start();
      q.time.advance(ms);
      q.one.report(attempt, COMPLETED);
    }
    for (let added = 0; added < 100; added++) q.add();
    return q;
  }

  it('is leased for a short action, is marked as waiting, and does not start while all slots are occupied', () => {
    const q = afterJobs(32, 0, { concurrency: 2 });
    const { leased } = q.one.step();
    const marks = allLeases(q.store).map(({ mark }) => mark);
    assert.deepEqual(marks, [undefined, undefined, ...Array<string>(6).fill('waiting')]);
    assert.deepEqual([q.one.pool.waiting, q.two.step().leased], [leased.slice(2), []]);
    q.one.end(leased[0]!, COMPLETED);
    assert.ok(q.one.pool.listener.hasSlot(leased[2]!.action));
  });

  it('is one of at most 48', () => {
    assert.equal(afterJobs(32, 0, { concurrency: 20 }).one.step().leased.length, 68);
  });

  it('is not leased for an unknown or long action, or with maxAttempts: 1', () => {
    const queues = [
      afterJobs(31, 0, { concurrency: 1 }),
      afterJobs(32, 100, { concurrency: 1 }),
      afterJobs(32, 0, { concurrency: 1, maxAttempts: 1 }),
    ];
    for (const q of queues) {
      q.time.advance(1000);
      assert.equal(q.one.step().leased.length, 1);
    }
  });

  it('is not leased while another node holds a slot', () => {
    const q = afterJobs(32, 0, { concurrency: 3 });
    assert.equal(q.two.step(1).leased.length, 1);
    assert.equal(q.one.step().leased.length, 2);
  });
});

describe('the lease on a job', () => {
  for (const timeout of [2000, 3_600_000])
    it(`lasts 40 seconds, and is renewed ten seconds before it expires, with a timeout of ${timeout} ms`, () => {
      const q = new JobQueue({ timeout });
      q.start();
      assert.deepEqual([q.one.wakesIn(), q.two.wakesIn()], [30_000, 31_000]);
      q.time.advance(29_999);
      q.one.step();
      assert.equal(q.dueIn(1), 10_001);
      q.time.advance(1);
      assert.deepEqual(q.one.step().cancelled, []);
      assert.equal(q.dueIn(1), 40_000);
      assert.equal(q.store.get(LEASES), `[[1,1,1,${q.time.now() + 40_000},null,70000]]`);
    });

  it('says that an isolated attempt is waiting, until that attempt has begun', () => {
    const q = new JobQueue();
    q.one.report(q.start(), { ...INTERRUPTED, isolate: true });
    const due = q.time.now();
    const stateOf = (): unknown => allLeases(q.store).map(({ mark, since }) => [mark, since! - due]);
    q.one.pool.isBusy = true;
    q.time.advance(700);
    const attempt = q.one.take();
    q.time.advance(30_000);
    q.one.step();
    assert.deepEqual([stateOf(), q.one.wakesIn()], [[['waiting', 0]], 30_000]);
    q.time.advance(300);
    q.one.reports = 0;
    q.one.pool.listener.begin(attempt);
    assert.deepEqual([q.one.reports, q.one.wakesIn()], [1, 0]);
    q.one.step();
    assert.deepEqual([stateOf(), q.one.wakesIn()], [[[undefined, 31_000]], 30_000]);
  });

  it('only occupies a slot until it expires, if a node of 0.1.9 has negated its number', () => {
    const q = new JobQueue({ concurrency: 1 });
    q.add();
    q.store.apply([writeLine(LEASES, `[[-1,2,1,${q.time.now() + 20_000}]]`)]);
    assert.deepEqual([q.one.wakesIn(), q.commit(({ writes }) => abortAttempt(writes, -1))], [11_000, false]);
    assert.deepEqual([q.one.checkLeases(9), q.one.pool.orders], [19_000, []]);
    assert.deepEqual([q.one.take().run, q.slots, q.failure(1)], [1, 1, undefined]);
  });

  it('is renewed independently of the other leases', () => {
    const q = new JobQueue();
    q.start();
    q.time.advance(20_000);
    q.start();
    q.time.advance(10_000);
    q.one.step();
    assert.equal(q.two.wakesIn(), 21_000);
  });

  it('prevents a second attempt even if the timer of its job is due, and lets the later jobs pass', () => {
    const q = new JobQueue();
    q.start();
    q.commit(({ writes, now }) => moveTimer(writes, 1, now));
    q.add();
    assert.deepEqual([timersOf(q.two.step().leased), q.two.wakesIn()], [[2], 10_000]);
  });

  it('ends after 40 seconds, and not before, if its node does not renew it in a working ring', () => {
    const q = new JobQueue();
    q.start();
    assert.deepEqual([q.two.checkLeases(9), q.slots], [39_000, 1]);
    q.time.advance(999);
    q.two.step();
    assert.deepEqual([q.slots, q.two.checkLeases(1), q.slots], [1, 1, 0]);
  });

  it('survives stalls of any length, even if another node writes first after each', () => {
    const q = new JobQueue({ maxAttempts: 1 });
    const attempt = q.start();
    for (let renewals = 0; renewals < 3; renewals++) {
      for (let stalls = 0; stalls < 9; stalls++) {
        q.time.advance(60_000);
        assert.deepEqual([q.two.step().leased, q.two.step().leased, q.two.wakesIn()], [[], [], 1000]);
      }
      q.one.step();
      assert.deepEqual([q.dueIn(1), q.two.wakesIn(), q.failure(1)], [40_000, 31_000, undefined]);
    }
    q.one.report(attempt, { kind: 'completed', hasSignal: true });
    assert.equal(q.dueIn(1), undefined);
  });

  it('ends after a stall if its node then lets the rest of its margin pass', () => {
    const q = new JobQueue();
    q.start();
    q.two.checkLeases(3);
    q.time.advance(60_000);
    assert.deepEqual([q.two.checkLeases(6), q.slots, q.two.checkLeases(1), q.slots], [5000, 1, 1000, 0]);
  });

  const losses: Record<string, (q: JobQueue) => JobNode> = {
    'has left the ring': (q) => ((q.view.members = [2]), q.two),
    'has not renewed it': (q) => (q.two.checkLeases(9), q.time.advance(1000), q.two),
    'has restarted': (q) => new JobNode(q, 1),
  };
  for (const [how, lose] of Object.entries(losses))
    it(`ends without a failure if its node ${how}, and the job is due a second later`, () => {
      const q = new JobQueue();
      q.start();
      const heir = lose(q);
      assert.equal(heir.wakesIn(), 0);
      heir.step();
      assert.deepEqual([q.slots, q.dueIn(1), q.failure(1)], [0, 1000, undefined]);
      q.time.advance(1000);
      const { leased, suspects } = heir.step();
      assert.deepEqual([leased[0]!.number, leased[0]!.run, suspects], [1, 2, leased]);
    });

  /** Lets the next attempt lose its node. */
  function loseNode(q: JobQueue, isStopping = false): void {
    const node = new JobNode(q, 1);
    node.take();
    node.runner.accepts = !isStopping;
    assert.equal(node.wakesIn() === 0, isStopping);
    node.step();
    assert.ok(node.wakesIn() > 0);
    new JobNode(q, 1).step();
  }

  it('counts as a failure when its node is lost twice in a row', () => {
    const q = new JobQueue();
    q.add();
    loseNode(q);
    q.two.report(q.two.take(), INTERRUPTED);
    loseNode(q);
    assert.equal(q.failure(1), undefined);
    loseNode(q);
    const { attempts, error, lost } = q.failure(1)!;
    assert.deepEqual([attempts, error, lost], [1, 'node 1 has not reported its result', true]);
  });

  it('is not counted as lost if its node was stopping', () => {
    const q = new JobQueue();
    q.add();
    for (const isStopping of [false, true, false, true]) loseNode(q, isStopping);
    q.time.advance(1000);
    assert.deepEqual([q.failure(1), q.two.step().suspects], [undefined, []]);
  });

  it('ends a job with maxAttempts: 1 at the first loss, and a retry by an operator is under suspicion', () => {
    const q = new JobQueue({ maxAttempts: 1 });
    q.add();
    loseNode(q, true);
    assert.ok(hasFailedForGood(q, 1));
    q.commit(({ writes, now }) => retryAction(writes, 1, now));
    assert.deepEqual(timersOf(q.two.step().suspects), [1]);
  });

  it('is needed for a failure, and for a success of an attempt that has a signal', () => {
    for (const outcome of [COMPLETED, { kind: 'completed', hasSignal: true } as const, FAILED]) {
      const q = new JobQueue();
      const stale = q.start();
      q.two.checkLeases(10);
      q.two.take();
      q.one.report(stale, outcome);
      const dueIn = outcome === COMPLETED ? undefined : 40_000;
      assert.deepEqual([q.slots, q.dueIn(1), q.failure(1)], [1, dueIn, undefined]);
    }
  });

  it('is needed for a success once the job is given up, unless an operator has retried the job', () => {
    const afterLateSuccess = (isRetried: boolean): unknown[] => {
      const q = new JobQueue({ maxAttempts: 1 });
      const stale = q.start();
      q.two.checkLeases(10);
      if (isRetried) q.commit(({ writes, now }) => retryAction(writes, 1, now));
      q.one.report(stale, COMPLETED);
      return [q.dueIn(1) && hasFailedForGood(q, 1), q.failure(1)?.error];
    };
    const error = 'node 1 has not reported its result; node 1 has completed the job afterwards';
    assert.deepEqual(afterLateSuccess(false), [true, error]);
    assert.deepEqual(afterLateSuccess(true), [undefined, undefined]);
  });

  it('keeps its slot after a plain cancel, until the attempt ends or its node is lost', () => {
    const q = new JobQueue();
    const attempt = q.start();
    q.start();
    q.commit(({ writes }) => [1, 2].map((timer) => cancelTimer(writes, timer)));
    q.time.advance(30_000);
    q.one.step();
    assert.deepEqual([q.slots, q.one.pool.aborts], [2, []]);
    q.one.report(attempt, FAILED);
    new JobNode(q, 1).step();
    assert.deepEqual([...pairsWith(q.store, '')], [[Prefix.nextTimer, '3']]);
  });

  it('carries a request to abort to the one attempt that it names, once the record is safe', () => {
    const q = new JobQueue();
    q.add(0, 'other');
    q.one.take();
    q.start();
    q.start();
    const found = q.commit(({ writes }) => [3, 4].map((timer) => abortAttempt(writes, timer)));
    assert.deepEqual([found, q.one.wakesIn()], [[true, false], 0]);
    q.one.propose()[1](false);
    assert.deepEqual(q.one.pool.aborts, []);
    q.one.step();
    assert.deepEqual([q.one.pool.aborts, q.one.wakesIn()], [['3: its job was cancelled'], 30_000]);
  });
});

describe('an attempt that ignores its signal', () => {
  it('keeps its one slot, and its job is retried only after it has ended', () => {
    const q = new JobQueue({ timeout: 2000 });
    const attempt = q.start();
    q.one.pool.listener.timedOut(attempt, false);
    for (let seconds = 0; seconds < 300; seconds++) {
      q.time.advance(1000);
      assert.deepEqual([q.one.step().leased, q.two.step().leased, q.slots], [[], [], 1]);
    }
    q.one.report(attempt, INTERRUPTED);
    assert.deepEqual([q.failure(1)?.error, q.two.take().number], ['it has not ended within 2000 ms', 2]);
  });

  it('is aborted for good by a cancellation after its timeout, and does not bring its job back', () => {
    const q = new JobQueue({ timeout: 2000 });
    const attempt = q.start();
    q.one.pool.listener.timedOut(attempt, false);
    q.commit(({ writes }) => abortAttempt(writes, 1) && cancelTimer(writes, 1));
    q.one.runner.accepts = false;
    q.one.step();
    assert.equal(q.one.pool.aborts.at(-1), '1: its job was cancelled');
    q.one.report(attempt, FAILED);
    assert.deepEqual([q.slots, q.dueIn(1), q.failure(1)], [0, undefined, undefined]);
  });
});

describe('the command that onGiveUp names', () => {
  const scheduled = (q: JobQueue): unknown[] =>
    [...pairsWith(q.store, Prefix.timer + encodePart('lost'))].map(([, line]) => readValue(line));
  const ARGS = [{ at: new Date(5) }, undefined];

  const ends: Record<string, readonly [maxAttempts: number, end: (q: JobQueue) => void, error: string]> = {
    'reaches maxAttempts': [2, (q) => [1, 2].forEach(() => q.one.report(q.one.take(), FAILED)), 'refused'],
    'throws a terminal error': [
      9,
      (q) => q.one.report(q.one.take(), { ...FAILED, terminal: true }),
      'refused',
    ],
    'is interrupted in its only attempt': [1, (q) => q.one.report(q.one.take(), INTERRUPTED), 'disturbed'],
    'loses its node in its only attempt': [
      1,
      (q) => (q.one.take(), new JobNode(q, 1).step()),
      'node 1 has not reported its result',
    ],
  };
  for (const [how, [maxAttempts, end, error]] of Object.entries(ends))
    it(`is scheduled once, with the error and the arguments, if a job ${how}`, () => {
      const q = new JobQueue({ maxAttempts, onGiveUp: 'lost' });
      q.add(0, 'work', ...ARGS);
      end(q);
      assert.deepEqual([scheduled(q), q.dueIn(2)], [[['lost', error, ...ARGS]], 0]);
      assert.deepEqual([hasFailedForGood(q, 1), q.failure(1)?.error], [true, error]);
    });

  it('is not scheduled for a job that is retried, or for a job of another action', () => {
    const q = new JobQueue({ maxAttempts: 2, onGiveUp: 'lost' });
    q.add(0, 'other');
    q.one.report(q.one.take(), { ...FAILED, terminal: true });
    q.one.report(q.start(), FAILED);
    q.one.report(q.one.take(), INTERRUPTED);
    assert.deepEqual([scheduled(q), q.failure(1)?.error], [[], 'refused']);
  });

  it('is left out, and the error says so, only if the arguments would not fit into the record twice', () => {
    for (const excess of [0, 1]) {
      const q = new JobQueue({ maxAttempts: 1, onGiveUp: 'lost' });
      q.add(0, 'work', 'x'.repeat(490_000 - 'j["work",""]'.length + excess));
      q.one.report(q.one.take(), FAILED);
      const error = excess ? 'its arguments are too large to run lost; refused' : 'refused';
      assert.deepEqual([scheduled(q).length, q.failure(1)?.error], [1 - excess, error]);
    }
  });
});

describe('the outcome of an attempt', () => {
  it('delays the retry of a failure by a backoff that doubles up to its maximum, less up to a quarter', () => {
    const q = new JobQueue({ backoff: { first: 2000, max: 10_000 } });
    q.add();
    const since = q.time.now();
    const shares = [2000, 4000, 8000, 10_000, 10_000].map((backoff, at) => {
      q.one.report(q.one.take(), FAILED);
      assert.deepEqual(q.failure(1), { action: 'work', attempts: at + 1, since, error: 'refused', node: 1 });
      return q.dueIn(1)! / backoff;
    });
    assert.ok(
      shares.every((share) => share >= 0.75 && share <= 1),
      shares.join(),
    );
    assert.ok(Math.max(...shares) - Math.min(...shares) > 0.1, shares.join());
  });

  it('leaves the retry of a failure to the other nodes for half a second', () => {
    const q = new JobQueue();
    q.one.report(q.start(), FAILED);
    assert.deepEqual([q.two.wakesIn(), q.one.wakesIn()], [q.dueIn(1), q.dueIn(1)! + 500]);
    assert.deepEqual(q.start().timer, 2);
    q.time.advance(1000);
    assert.deepEqual(q.two.step().suspects, []);
  });

  it('ends the retries at maxAttempts failures, however many interruptions there are', () => {
    const q = new JobQueue({ maxAttempts: 2 });
    q.add();
    const runs = [INTERRUPTED, FAILED, INTERRUPTED, FAILED].map((outcome) => {
      assert.equal(hasFailedForGood(q, 1), false);
      const attempt = q.one.take();
      q.one.report(attempt, outcome);
      return attempt.run;
    });
    assert.deepEqual([runs, q.failure(1)?.attempts, hasFailedForGood(q, 1)], [[1, 2, 3, 4], 2, true]);
  });

  it('ends the retries after a terminal error, or after an interruption with maxAttempts: 1', () => {
    const [terminal, once] = [new JobQueue(), new JobQueue({ maxAttempts: 1 })];
    terminal.one.report(terminal.start(), { ...FAILED, terminal: true });
    once.one.report(once.start(), INTERRUPTED);
    assert.deepEqual([hasFailedForGood(terminal, 1), hasFailedForGood(once, 1)], [true, true]);
  });

  for (const [outcome, run] of [
    [INTERRUPTED, 2],
    [{ kind: 'unstarted' }, 1],
  ] as const)
    it(`returns an ${outcome.kind} job to its place in the queue`, () => {
      const q = new JobQueue();
      const attempt = q.start();
      q.time.advance(700);
      q.one.report(attempt, outcome);
      assert.deepEqual([q.dueIn(1), q.failure(1), q.one.take().run], [-700, undefined, run]);
    });

  it('isolates a job whose process has died, until an attempt fails in an ordinary way', () => {
    const q = new JobQueue();
    q.add();
    const crash = { ...FAILED, isolate: true };
    const isolated = [crash, FAILED, INTERRUPTED, crash, INTERRUPTED, FAILED, COMPLETED].map((outcome) => {
      const attempt = q.one.take();
      q.one.report(attempt, outcome);
      return attempt.isIsolated;
    });
    assert.deepEqual(isolated, [false, true, false, false, true, true, false]);
  });

  it('is stored with a shortened error only if the engine is full', () => {
    for (const [hasRoom, length] of [
      [true, 100],
      [false, 40],
    ] as const) {
      const q = new JobQueue();
      q.quota.hasRoomForErrors = hasRoom;
      q.one.report(q.start(), { ...FAILED, error: 'x'.repeat(100) });
      assert.equal(q.failure(1)?.error.length, length);
    }
  });
});

describe('a scheduled command', () => {
  it('is retried with the default backoff after a failure, unless it has been cancelled', () => {
    const q = new JobQueue({ backoff: { first: 5 } });
    q.add(0, 'command');
    for (const timer of [1, 2])
      q.commit((batch) => recordFailure(batch, { timer, number: 2, node: 1, error: 'refused' }));
    assert.ok(q.dueIn(1)! >= 1500 && q.dueIn(1)! <= 2000);
    assert.equal(q.failure(2), undefined);
  });

  it('is retried a second after a temporary obstacle, which does not count as an attempt', () => {
    const q = new JobQueue();
    q.add(0, 'command');
    const obstruct = (): unknown[] => {
      q.commit((batch) => recordObstacle(batch, timerWith(q.store, 1)!, 1, 'full'));
      return [q.dueIn(1), q.failure(1)?.attempts, q.store.get(Prefix.failureCount)];
    };
    assert.deepEqual(obstruct(), [1000, 0, '1']);
    q.commit((batch) => recordFailure(batch, { timer: 1, number: 3, node: 1, error: 'refused' }));
    assert.deepEqual(obstruct(), [1000, 3, '1']);
  });
});
