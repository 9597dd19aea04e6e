import assert from 'node:assert/strict';
import type { Outcome } from '../dist/ring/actions/attempt.js';
import { cancelTimer, setLeases } from '../dist/storage/action-rows.js';
import { COMPLETED, FAILED, INTERRUPTED, JobNode, JobQueue } from './job-queue.js';

const UNSTARTED: Outcome = { kind: 'unstarted' };
const WITH_SIGNAL: Outcome = { kind: 'completed', hasSignal: true };
const warnings = (q: JobQueue): string[] => q.one.log.lines.map(({ message }) => message);

describe('an attempt that a node has leased', () => {
  it('receives the secrets of its own node, and only the shared values of other settings', () => {
    const q = new JobQueue();
    Object.assign(q.one.config, { section: { colour: 'blue', token: 'sesame' }, secretKeys: ['token'] });
    q.start();
    assert.deepEqual(q.one.pool.orders[0]?.settings, { colour: 'red', token: 'sesame' });
    Object.assign(q.one.config, { secretKeys: ['colour'] });
    q.start();
    assert.deepEqual(q.one.pool.orders[1]?.settings, { colour: 'blue' });
  });

  it('starts only once its record is safe, with the id and settings of its job', () => {
    const q = new JobQueue();
    q.add();
    const [, settle] = q.one.propose();
    assert.equal(q.one.pool.orders.length, 0);
    settle(true);
    const order = {
      name: 'work',
      id: 'job 1',
      number: 1,
      line: 'j["work"]',
      timeout: 3_600_000,
      isShort: false,
    };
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

  it('is aborted by its timeout, then once for good, and not after its end', () => {
    const q = new JobQueue({ timeout: 2000 });
    const [first, second] = [q.start(), q.start()];
    q.one.end(second, COMPLETED);
    const phases = [first.phase];
    for (const attempt of [first, second]) q.one.pool.listener.timedOut(attempt, false);
    phases.push(first.phase);
    for (const reason of ['its node has lost quorum', 'again']) q.one.runner.abort(reason);
    q.one.pool.listener.timedOut(first, false);
    phases.push(first.phase);
    q.one.end(first, FAILED);
    assert.deepEqual([...phases, first.phase], ['running', 'timedOut', 'revoked', 'ended']);
    assert.deepEqual(q.one.pool.aborts, [
      '1 times out: it has not ended within 2000 ms',
      '1: its node has lost quorum',
    ]);
    assert.deepEqual(first.outcome, { kind: 'failed', error: 'it has not ended within 2000 ms' });
  });

  it('is aborted if another node has taken over its lease, and not otherwise', () => {
    const q = new JobQueue();
    q.start();
    q.time.advance(20_000);
    q.start();
    q.two.checkLeases(10);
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
      q.commit(({ writes, now }) =>
        setLeases(writes, 'work', [{ timer, node: 1, number, expires: now + 40_000 }]),
      );
      q.one.runner.abortUnleased();
      assert.deepEqual(q.one.pool.aborts, ['11: its node has lost the lease on its job']);
    }
  });

  it('keeps its lease when an earlier attempt, whose lease the node had lost, ends', () => {
    const q = new JobQueue();
    const stale = q.start();
    q.two.checkLeases(10);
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
      [running.outcome, waiting.outcome, q.one.pool.isStopped],
      [{ kind: 'interrupted', error: 'its node has stopped' }, UNSTARTED, true],
    );
  });

  it('ends with the reason of its abort, unless it completes without a signal or throws a terminal error', () => {
    const after = (reported: Outcome): unknown => {
      const q = new JobQueue();
      const attempt = q.start();
      q.one.runner.abort('disturbed');
      q.one.end(attempt, reported);
      return attempt.outcome;
    };
    const terminal = { ...FAILED, terminal: true };
    assert.deepEqual([COMPLETED, WITH_SIGNAL, terminal, { ...FAILED, isolate: true }].map(after), [
      COMPLETED,
      INTERRUPTED,
      terminal,
      { ...INTERRUPTED, isolate: true },
    ]);
  });

  it('completes its job with a signal if nothing has aborted it', () => {
    const q = new JobQueue();
    q.one.report(q.start(), WITH_SIGNAL);
    assert.deepEqual([q.dueIn(1), q.slots], [undefined, 0]);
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

  for (const [timeout, failures, patience] of [
    [2000, 0, 60_000],
    [2000, 2, 240_000],
    [20_000, 0, 200_000],
    [400_000, 0, 3_600_000],
  ] as const)
    it(`is ended by force after ${patience} ms, with a timeout of ${timeout} ms and ${failures} failures`, () => {
      const q = new JobQueue({ timeout });
      q.add();
      for (let count = 0; count < failures; count++) q.one.report(q.one.take(), FAILED);
      q.one.pool.listener.timedOut(q.one.take(), false);
      assertAfter(q, patience, () => q.one.pool.evicted.size);
    });

  for (const [timeout, grace] of [
    [2000, 10_000],
    [20_000, 20_000],
    [400_000, 300_000],
  ] as const)
    it(`is ended by force ${grace} ms after a further abort, with a timeout of ${timeout} ms`, () => {
      const q = new JobQueue({ timeout });
      q.one.pool.listener.timedOut(q.start(), false);
      q.time.advance(5000);
      q.one.runner.abort('its node has lost quorum');
      assertAfter(q, grace, () => q.one.pool.evicted.size);
    });

  it('is not ended by force after it has ended', () => {
    const q = new JobQueue({ timeout: 2000 });
    const attempt = q.start();
    q.one.pool.listener.timedOut(attempt, false);
    q.one.end(attempt, FAILED);
    q.time.advance(3_600_000);
    assert.equal(q.one.pool.evicted.size, 0);
  });

  it('is not charged if other attempts may have used up its time, and its next attempt runs alone', () => {
    const q = new JobQueue({ timeout: 2000 });
    const attempt = q.start();
    q.one.pool.listener.timedOut(attempt, true);
    q.one.report(attempt, FAILED);
    assert.deepEqual([q.failure(1), q.one.take().isIsolated], [undefined, true]);
    assert.deepEqual(warnings(q), [
      'action work 1 was interrupted in attempt 1: it has not ended within 2000 ms, but its process was busy',
    ]);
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
      await new Promise(process.nextTick);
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

  for (const hasAttempt of [false, true])
    it(`waits until its processes have exited, ${hasAttempt ? 'after its last attempt' : 'even without attempts'}`, async () => {
      const q = new JobQueue();
      const attempt = hasAttempt ? q.start() : undefined;
      let exit!: () => void;
      q.one.pool.exits = new Promise((resolve) => (exit = resolve));
      const ms = await drainMs(q, (at) => {
        if (at === 100 && attempt !== undefined) q.one.report(attempt, COMPLETED);
        if (at === 900) exit();
      });
      assert.equal(ms, 910);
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
