import assert from 'node:assert/strict';
import type { Attempt, Outcome } from '../dist/ring/actions/attempt.js';
import { cancelTimer, setLeases } from '../dist/storage/action-rows.js';
import { COMPLETED, FAILED, INTERRUPTED, JobNode, JobQueue } from './job-queue.js';

const UNSTARTED: Outcome = { kind: 'unstarted' };
const warnings = (q: JobQueue): string[] => q.one.log.lines.map(({ message }) => message);

describe('an attempt that a node has leased', () => {
  it('starts only once its record is safe, with the id and settings of its job', () => {
    const q = new JobQueue();
    q.add();
    const [, settle] = q.one.propose();
    assert.equal(q.one.pool.orders.length, 0);
    settle(true);
    const order = { name: 'work', id: 'job 1', number: 1, line: 'call', timeout: 30_000, isShort: false };
    assert.deepEqual(q.one.pool.orders, [{ ...order, settings: { colour: 'red' } }]);
  });

  const obstacles: Record<string, (q: JobQueue) => unknown> = {
    'its record does not become safe': () => false,
    'its node begins to stop': (q) => void q.one.runner.drain(),
    'its job is cancelled': (q) => void q.commit(({ writes }) => cancelTimer(writes, 1)),
    'its node loses the lease': (q) => {
      q.view.members = [2];
      q.two.step();
      q.one.runner.abortUnleased();
    },
  };
  for (const [what, obstruct] of Object.entries(obstacles))
    it(`does not start, and is not charged, if ${what} first`, () => {
      const q = new JobQueue({ maxAttempts: 2 });
      q.add();
      const [{ leased }, settle] = q.one.propose();
      settle(obstruct(q) !== false);
      assert.deepEqual([q.one.pool.orders.filter(Boolean), leased[0]!.outcome], [[], UNSTARTED]);
      q.one.pool.hasRoom = false;
      q.one.step();
      assert.deepEqual([q.slots, q.failure(1), q.one.statistics], [0, undefined, []]);
    });

  it('is aborted once, with the first reason, and not after its end', () => {
    const q = new JobQueue();
    const [first, second] = [q.start(), q.start()];
    q.one.end(second, COMPLETED);
    for (const attempt of [first, second]) q.one.pool.listener.timedOut(attempt);
    q.one.runner.abort('its node has lost quorum');
    assert.deepEqual(q.one.pool.aborts, ['1: it has not ended within 30000 ms']);
  });

  it('is aborted if another node has taken over its lease, and not otherwise', () => {
    const q = new JobQueue();
    q.start();
    q.time.advance(20_000);
    q.start();
    q.time.advance(20_000);
    q.two.step();
    q.two.take();
    q.one.runner.abortUnleased();
    assert.deepEqual(q.one.pool.aborts, ['1: its node has lost the lease on its job']);
  });

  it('is aborted if a replaced state holds only the lease of another attempt', () => {
    for (const [timer, number] of [
      [11, 2],
      [1, 11],
    ] as const) {
      const q = new JobQueue();
      for (let count = 0; count < 10; count++) q.add(60_000);
      q.start();
      q.commit(({ writes, now }) => setLeases(writes, 'work', [[timer, 1, number, now + 40_000]]));
      q.one.runner.abortUnleased();
      assert.deepEqual(q.one.pool.aborts, ['11: its node has lost the lease on its job']);
    }
  });

  it('keeps its lease when an earlier attempt, whose lease the node had lost, ends', () => {
    const q = new JobQueue();
    const stale = q.start();
    q.time.advance(40_000);
    q.two.step();
    q.one.take();
    q.one.report(stale, FAILED);
    q.one.step();
    assert.deepEqual([q.slots, q.dueIn(1), q.failure(1)], [1, 40_000, undefined]);
  });

  it('is aborted, or handed back if it has not begun, when its node stops at once', () => {
    const q = new JobQueue();
    const running = q.start();
    q.one.pool.isBusy = true;
    const waiting = q.start();
    q.one.runner.stop();
    assert.deepEqual(
      [running.aborted, waiting.outcome, q.one.pool.isStopped],
      [{ kind: 'interrupted', error: 'its node has stopped' }, UNSTARTED, true],
    );
  });

  it('ends with the reason of its abort, unless it completes or throws a terminal error', () => {
    const after = (reported: Outcome): unknown => {
      const q = new JobQueue();
      const attempt = q.start();
      q.one.runner.abort('disturbed');
      q.one.end(attempt, reported);
      return attempt.outcome;
    };
    const terminal = { ...FAILED, terminal: true };
    assert.deepEqual([COMPLETED, terminal, { ...FAILED, isolate: true }].map(after), [
      COMPLETED,
      terminal,
      { ...INTERRUPTED, isolate: true },
    ]);
  });

  it('is logged and counted by its outcome, and its stored error holds no secret', () => {
    const q = new JobQueue();
    const began = q.time.now();
    q.one.config.redact = (text) => text.replace('hunter2', '***');
    const failure = { ...FAILED, error: 'wrong password hunter2', stack: '\n  at work' };
    const started = [failure, FAILED, INTERRUPTED, COMPLETED].map((outcome) => [q.start(), outcome] as const);
    for (const [attempt, outcome] of started) q.one.end(attempt, outcome);
    q.one.step();
    assert.equal(q.failure(1)?.error, 'wrong password ***');
    assert.deepEqual(warnings(q), [
      'action work 1 failed in attempt 1: wrong password hunter2\n  at work',
      'action work 3 was interrupted in attempt 1: disturbed',
    ]);
    assert.deepEqual(
      q.one.statistics,
      [true, true, false, false].map((hasFailed) => ['work', hasFailed, began]),
    );
  });

  it('is logged as failed after an interruption with maxAttempts: 1', () => {
    const q = new JobQueue({ maxAttempts: 1 });
    q.one.end(q.start(), INTERRUPTED);
    assert.deepEqual(warnings(q), ['action work 1 failed in attempt 1: disturbed']);
  });

  it('asks for a record when it ends, and when a process has room again', () => {
    const q = new JobQueue();
    q.one.end(q.start(), COMPLETED);
    q.one.pool.listener.roomFreed();
    assert.equal(q.one.reports, 2);
  });

  it('counts as short after 32 attempts, while the average stays below 50 ms', () => {
    const q = new JobQueue();
    const isShort = (ms: number): boolean => {
      const attempt = q.start();
      q.time.advance(ms);
      q.one.report(attempt, COMPLETED);
      return q.one.pool.orders.at(-1)!.isShort;
    };
    assert.equal(Array.from({ length: 32 }, () => isShort(0)).includes(true), false);
    assert.deepEqual([1600, 0, 0].map(isShort), [true, false, true]);
  });

  it('makes its action worth sharing if it repeatedly finds no process', () => {
    const q = new JobQueue();
    q.one.pool.isBusy = true;
    q.add();
    const handBack = (): boolean => {
      q.one.report(q.one.take(), UNSTARTED);
      return q.one.runner.isLoadedBy(q.actions.get('work')!);
    };
    assert.deepEqual([handBack(), handBack()], [false, true]);
  });
});

describe('an attempt that has timed out', () => {
  /** Asserts that the condition becomes true after exactly this time. */
  function assertAfter(q: JobQueue, ms: number, condition: () => unknown): void {
    q.time.advance(ms - 1);
    assert.ok(!condition(), 'too early');
    q.time.advance(1);
    assert.ok(condition(), 'too late');
  }

  for (const [timeout, grace, failures, patience] of [
    [2000, 10_000, 0, 60_000],
    [2000, 10_000, 2, 240_000],
    [20_000, 20_000, 0, 200_000],
    [400_000, 300_000, 0, 3_600_000],
  ] as const)
    it(`has a grace of ${grace} ms, and then keeps a needed slot for ${patience} ms (timeout ${timeout}, ${failures} failures)`, () => {
      const q = new JobQueue({ timeout, concurrency: 1 });
      q.add();
      for (let count = 0; count < failures; count++) q.one.report(q.one.take(), FAILED);
      const attempt = q.one.take();
      q.one.pool.listener.timedOut(attempt);
      q.one.reports = 0;
      assertAfter(q, grace, () => q.one.reports);
      q.one.step();
      assertAfter(q, patience, () => q.one.pool.evicted.size);
    });

  function overdue(concurrency: number): [JobQueue, Attempt] {
    const q = new JobQueue({ timeout: 2000, concurrency, maxAttempts: 1 });
    const attempt = q.start();
    q.one.pool.listener.timedOut(attempt);
    q.time.advance(10_000);
    q.one.step();
    assertAfter(q, 60_000, () => attempt.isExpendable);
    return [q, attempt];
  }

  it('is ended by force only when a job is due', () => {
    const [q] = overdue(1);
    q.commit(({ writes }) => cancelTimer(writes, 1));
    q.time.advance(5000);
    q.add(3000);
    assertAfter(q, 3000, () => q.one.pool.evicted.size);
  });

  it('is not ended by force while a slot is free, unless another attempt needs its process', () => {
    const [q] = overdue(2);
    q.add();
    q.time.advance(5000);
    q.one.pool.isProcessNeeded = true;
    assertAfter(q, 1000, () => q.one.pool.evicted.size);
  });

  it('is logged once if it ignores its signal', () => {
    const [q, attempt] = overdue(1);
    q.one.end(attempt, FAILED);
    assert.deepEqual(warnings(q), [
      'action work 1 failed in attempt 1: it has not ended within 2000 ms, and it ignores its signal',
    ]);
  });

  it('is not abandoned after it has ended', () => {
    const q = new JobQueue();
    const attempt = q.start();
    q.one.pool.listener.timedOut(attempt);
    q.one.end(attempt, FAILED);
    q.time.advance(60_000);
    assert.equal(attempt.isAbandoned, undefined);
  });
});

describe('a node that stops in an orderly way', () => {
  /** Stops node 1, and returns the milliseconds until the stop is done. `during` runs every 10 ms. */
  async function drainMs(q: JobQueue, during?: (ms: number) => unknown): Promise<number> {
    let isDone = false;
    const drained = q.one.runner.drain()?.then(() => (isDone = true));
    if (drained === undefined) return 0;
    for (let ms = 10; ms < 60_000; ms += 10) {
      q.time.advance(10);
      await Promise.resolve();
      if (isDone) return ms;
      during?.(ms);
    }
    return Infinity;
  }

  it('does not wait without attempts, and takes no further job', async () => {
    const q = new JobQueue();
    q.one.report(q.start(), COMPLETED);
    q.add();
    assert.deepEqual([await drainMs(q), q.one.step().leased], [0, []]);
  });

  it('hands back waiting attempts, and waits until the outcomes of the others are committed', async () => {
    const q = new JobQueue();
    const running = q.start();
    q.one.pool.isBusy = true;
    const waiting = q.start();
    q.add();
    q.add();
    q.two.step();
    const ms = await drainMs(q, (at) => {
      if (at === 10) assert.deepEqual([waiting.outcome, q.one.reports], [UNSTARTED, 2]);
      if (at === 100) q.one.end(running, COMPLETED);
      if (at === 2000) q.one.step();
    });
    assert.deepEqual([ms, q.one.pool.aborts], [2010, []]);
  });

  for (const [timeout, abortAt, killAt] of [
    [undefined, 4000, 7000],
    [16_000, 16_000, 20_000],
  ] as const)
    it(`aborts an attempt after ${abortAt} ms, kills it after ${killAt} ms, and waits briefly for the record`, async () => {
      const q = new JobQueue();
      q.one.stopTimeout = timeout;
      const attempt = q.start();
      const times: { aborted?: number; killed?: number } = {};
      const ms = await drainMs(q, (at) => {
        if (q.one.pool.aborts.includes('1: its node is stopping')) times.aborted ??= at;
        if (q.one.pool.evicted.delete(attempt)) q.one.end(attempt, ((times.killed = at), FAILED));
      });
      assert.deepEqual([times, ms], [{ aborted: abortAt + 10, killed: killAt + 10 }, killAt + 520]);
    });

  const others: Record<string, readonly [(q: JobQueue) => unknown, number]> = {
    'keeps running': [() => undefined, 500],
    'is stopping too': [(q) => ((q.two.runner.accepts = false), q.two.step()), 7510],
    'has left the ring': [(q) => (q.view.members = [1]), 0],
    'cannot report for lack of quorum': [(q) => (q.one.cluster.quorate = false), 0],
  };
  for (const [what, [prepare, ms]] of Object.entries(others))
    it(`waits for ${ms} ms for the attempts of a node that ${what}`, async () => {
      const q = new JobQueue();
      q.add();
      q.two.take();
      prepare(q);
      assert.equal(await drainMs(q), ms);
    });

  it('waits only for the nodes that are stopping too, and only until their attempts have ended', async () => {
    const q = new JobQueue();
    q.add(0, 'other');
    const attempt = q.two.take();
    q.two.runner.accepts = false;
    q.two.step();
    q.view.members.push(3);
    q.add();
    new JobNode(q, 3).take();
    assert.equal(await drainMs(q, (at) => at === 2000 && q.two.report(attempt, COMPLETED)), 2010);
  });
});
