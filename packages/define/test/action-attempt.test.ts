import assert from 'node:assert/strict';
import asyncHooks, { AsyncResource } from 'node:async_hooks';
import { once } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { mock } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { codeOrigin } from '@coterie/contract/host';
import type { Timer } from '@coterie/sdk';
import { ManualTime } from '@coterie/test-support';
import { TerminalError } from '../dist/definition/terminal-error.js';
import { AttemptClocks } from '../dist/workers/actions/attempt-clocks.js';
import { runHere, type Abort, type AttemptFailure } from '../dist/workers/actions/attempt.js';

/** One attempt, whose function waits for the test to settle it. */
class Run {
  signal!: AbortSignal;
  resolve!: () => void;
  reject!: (error: unknown) => void;
  /** Receives an error as if it had escaped from the function. */
  escape!: (error: unknown) => void;
  readonly ends: (AttemptFailure | undefined)[] = [];
  readonly late: unknown[] = [];
  readonly abort: Abort;

  constructor() {
    const run = (_run: unknown, _order: unknown, signal: AbortSignal): Promise<void> =>
      new Promise((resolve, reject) => {
        Object.assign(this, { signal, resolve, reject, escape: codeOrigin.getStore()!.claimant });
      });
    this.abort = codeOrigin.run({}, () =>
      runHere(
        { run } as never,
        () => undefined,
        { name: 'work' } as never,
        (failure) => void this.ends.push(failure),
        (...call) => void this.late.push(call),
      ),
    );
  }

  /** Lets the function return, and returns the errors with which the attempt has ended. */
  async finish(): Promise<(string | undefined)[]> {
    this.resolve();
    await turn();
    return this.ends.map((failure) => failure?.error);
  }
}

describe('the function of an action', () => {
  let run: Run;
  beforeEach(async () => {
    run = new Run();
    assert.equal(run.signal, undefined, 'the function must not run inside the delivery of a message');
    await turn();
  });

  it('completes its job by returning, and its unfinished calls are then aborted', async () => {
    assert.equal(run.signal.aborted, false);
    assert.deepEqual([await run.finish(), run.signal.aborted], [[undefined], true]);
  });

  for (const [thrown, terminal] of [
    [undefined, false],
    [new Error('refused'), false],
    [new TerminalError('refused'), true],
  ] as const)
    it(`fails by throwing ${String(thrown)}`, async () => {
      run.reject(thrown);
      await turn();
      assert.deepEqual(
        [run.ends.map((failure) => failure?.terminal), run.signal.aborted],
        [[terminal], true],
      );
    });

  it('fails by an error that escapes before it returns, and later errors are only logged', async () => {
    for (const error of ['first', 'second']) run.escape(error);
    assert.match((await run.finish()).join('|'), /^[^|]*first[^|]*$/);
    assert.deepEqual(run.late, [['second', 'work']]);
  });

  it('keeps its slot after an abort until it returns, even if an error escapes meanwhile', async () => {
    run.abort('enough');
    run.escape('stray');
    assert.deepEqual([run.ends, run.late], [[], [['stray', 'work']]]);
    assert.deepEqual(await run.finish(), [undefined]);
  });

  it('has not completed its job if its signal had a listener at the abort', async () => {
    const aborted = once(run.signal, 'abort');
    run.abort('enough');
    await aborted;
    assert.deepEqual(await run.finish(), ['enough']);
  });

  const checks: Record<string, (signal: AbortSignal) => void> = {
    aborted: (signal) => assert.equal(signal.aborted, true),
    reason: (signal) => assert.match(String(signal.reason), /enough/),
    throwIfAborted: (signal) => assert.throws(() => signal.throwIfAborted(), /enough/),
  };
  for (const [key, check] of Object.entries(checks))
    it(`has not completed its job if it has used "${key}" since the abort`, async () => {
      run.abort('enough');
      check(run.signal);
      assert.deepEqual(await run.finish(), ['enough']);
    });

  it('completes its job late if it has checked its signal only before the abort', async () => {
    run.signal.throwIfAborted();
    run.abort('enough');
    assert.deepEqual(await run.finish(), [undefined]);
  });
});

describe('the timeout of an attempt that shares its process', () => {
  const TIMEOUT_MS = 1000;
  let time: ManualTime;
  let clocks: AttemptClocks;
  /** The time at which each attempt has timed out, from the start of the test. */
  let timeouts: Record<number, number>;

  /** Runs a synchronous test in simulated time. */
  const simulated = (test: () => void) => (): void => {
    time = new ManualTime();
    time.advance(5000);
    timeouts = {};
    const hooks = mock.method(asyncHooks, 'createHook');
    syncBuiltinESMExports();
    mock.method(performance, 'now', () => time.now());
    mock.method(globalThis, 'clearTimeout', (timer?: Timer) => timer?.stop());
    mock.method(globalThis, 'setTimeout', (expire: () => void, ms: number) => {
      const timer = time.timer(expire);
      timer.start(ms);
      return timer;
    });
    try {
      clocks = new AttemptClocks();
      test();
    } finally {
      hooks.mock.calls[0]?.result?.disable();
      mock.reset();
      syncBuiltinESMExports();
    }
  };

  /** Starts an attempt that first computes for `ms`, and returns a resource for its later callbacks. */
  const start = (attempt: number, ms = 0): AsyncResource =>
    clocks.start(
      attempt,
      TIMEOUT_MS,
      () => void (timeouts[attempt] = time.now() - 5000),
      () => (time.advance(ms), new AsyncResource('work')),
    );
  const compute = (resource: AsyncResource, ms: number): void =>
    resource.runInAsyncScope(() => time.advance(ms));

  it(
    'counts its own work and its waiting, but not the work of other attempts',
    simulated(() => {
      const first = start(1, 100);
      const second = start(2, 200);
      compute(first, 40);
      compute(second, 10);
      compute(new AsyncResource('of no attempt'), 300);
      time.advance(5000);
      assert.deepEqual(timeouts, { 1: TIMEOUT_MS + 210, 2: 100 + TIMEOUT_MS + 40 });
    }),
  );

  it(
    'does not expire after the attempt has ended, whose remaining work still holds up the others',
    simulated(() => {
      const first = start(1);
      start(2);
      clocks.stop(1);
      clocks.stop(1);
      compute(first, 500);
      time.advance(5000);
      assert.deepEqual(timeouts, { 2: TIMEOUT_MS + 500 });
    }),
  );

  it(
    'follows nested callbacks, and tells the node which attempt has run last',
    simulated(() => {
      const [first, second] = [start(1), start(2)];
      first.runInAsyncScope(() => {
        second.runInAsyncScope(() => (time.advance(30), assert.equal(clocks.latest[0], 2)));
        assert.equal(clocks.latest[0], 1);
        time.advance(200);
      });
      assert.equal(clocks.latest[0], 1);
      time.advance(5000);
      assert.deepEqual(timeouts, { 1: TIMEOUT_MS + 30, 2: TIMEOUT_MS + 200 });
    }),
  );
});
