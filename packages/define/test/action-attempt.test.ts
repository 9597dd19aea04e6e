import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { codeOrigin } from '@coterie/contract/host';
import type { Timer } from '@coterie/sdk';
import { ManualTime } from '@coterie/test-support';
import { TerminalError } from '../dist/definition/terminal-error.js';
import { LocalAttempt, type AttemptFailure } from '../dist/workers/actions/attempt.js';
import { Timeouts } from '../dist/workers/actions/timeouts.js';

interface Pending {
  resolve(): void;
  reject(error: unknown): void;
}

/** One attempt, whose function and calls wait for the test to settle them. */
class Run {
  work: Pending | undefined;
  /** Receives an error as if it had escaped from the function. */
  escape!: (error: unknown) => void;
  readonly failures: (AttemptFailure | undefined)[] = [];
  readonly late: unknown[] = [];
  hasSignal: boolean | undefined;
  readonly local = new LocalAttempt({
    ended: (failure, hasSignal) => (this.failures.push(failure), (this.hasSignal = hasSignal)),
    late: (error) => void this.late.push(error),
    soon: (step) => process.nextTick(step),
    nextTurn: (step) => void setImmediate(step),
  });

  constructor() {
    const work = (): Promise<void> =>
      new Promise((resolve, reject) => {
        this.work = { resolve, reject };
        this.escape = codeOrigin.getStore()!.claimant!;
      });
    codeOrigin.run({}, () => this.local.start(work));
  }

  /** How the attempt has ended: with `returned` or an error. The list is empty while the attempt goes on. */
  get ends(): string[] {
    return this.failures.map((failure) => failure?.error ?? 'returned');
  }

  /** Makes a call. `next` continues after its success. */
  call(next?: () => unknown): Pending {
    let pending!: Pending;
    const call = new Promise<void>((resolve, reject) => (pending = { resolve, reject }));
    void this.local.track(call).then(next, () => undefined);
    return pending;
  }

  async finish(): Promise<string[]> {
    this.work!.resolve();
    await turn();
    await turn();
    return this.ends;
  }
}

describe('the function of an action', () => {
  let run: Run;
  beforeEach(async () => {
    run = new Run();
    assert.equal(run.work, undefined, 'the function must not run inside the delivery of a message');
    await turn();
  });

  it('ends its attempt by returning, which aborts its signal and later calls', async () => {
    const { signal } = run.local;
    assert.equal(signal.aborted, false);
    assert.deepEqual([await run.finish(), run.hasSignal], [['returned'], true]);
    assert.deepEqual([(signal.reason as Error).name, run.local.callSignal.aborted], ['AbortError', true]);
  });

  for (const [thrown, terminal] of [
    [undefined, false],
    [new Error('refused'), false],
    [new TerminalError('refused'), true],
  ] as const)
    it(`fails by throwing ${String(thrown)}, without waiting for its calls`, async () => {
      run.call();
      run.work!.reject(thrown);
      await turn();
      assert.deepEqual(
        run.failures.map((failure) => failure?.terminal),
        [terminal],
      );
      assert.deepEqual([run.local.signal.aborted, run.local.callSignal.aborted], [true, true]);
    });

  it('fails by an error that escapes before it returns, and later errors are only logged', async () => {
    run.call().reject('handled');
    await turn();
    for (const error of ['first', 'second']) run.escape(error);
    assert.deepEqual([await run.finish(), run.late], [['first'], ['second']]);
  });

  it('keeps its slot after an abort until it returns, but cannot succeed if an error has escaped', async () => {
    run.local.abort('enough', true);
    run.escape('stray');
    assert.deepEqual([run.ends, run.late, run.local.callSignal.aborted], [[], ['stray'], true]);
    assert.deepEqual([await run.finish(), run.hasSignal], [['returned'], true]);
  });

  describe('at its timeout', () => {
    it('keeps its calls if it has never obtained a signal, even if one of them fails', async () => {
      run.local.abort('enough', true);
      run.call().reject('handled');
      assert.equal(run.local.callSignal.aborted, false);
      assert.deepEqual([await run.finish(), run.hasSignal], [['returned'], false]);
    });

    it('loses its calls if it has obtained a signal', () => {
      const { signal, callSignal } = run.local;
      run.local.abort('enough', true);
      assert.deepEqual([String(signal.reason), callSignal.reason], ['Error: enough', signal.reason]);
    });

    it('loses its calls when it obtains a signal later', async () => {
      const { callSignal } = run.local;
      run.local.abort('enough', true);
      assert.deepEqual([String(run.local.signal.reason), callSignal.aborted], ['Error: enough', true]);
      await run.finish();
      assert.equal(run.hasSignal, true);
    });
  });

  for (const isRefused of [false, true])
    it(`loses its calls at any other abort, and ${isRefused ? 'notices that through a refused call' : 'need not notice that'}`, async () => {
      run.local.abort('timeout', true);
      run.local.abort('cancelled', false);
      assert.equal(run.local.callSignal.aborted, true);
      if (isRefused) run.call().reject('aborted');
      await run.finish();
      assert.equal(run.hasSignal, isRefused);
    });

  describe('that returns before its calls have ended', () => {
    it('waits for them and for the calls that follow them, while its signal aborts at once', async () => {
      let second: Pending | undefined;
      const first = run.call(() => (second = run.call()));
      assert.deepEqual(await run.finish(), []);
      assert.deepEqual([run.local.signal.aborted, run.local.callSignal.aborted], [true, false]);
      first.resolve();
      assert.deepEqual(await run.finish(), []);
      second!.resolve();
      assert.deepEqual(await run.finish(), ['returned']);
    });

    /** Returns, lets one call fail, and lets the error escape as Node.js does: after all ticks. */
    async function escaping(error: unknown): Promise<string[]> {
      setImmediate(run.escape, error);
      run.call().reject('refused');
      return run.finish();
    }

    it('fails if nobody handles the failure of a call', async () => {
      assert.deepEqual([await escaping('refused'), run.late], [['refused'], []]);
    });

    for (const wrap of [(reason: unknown) => reason, (cause: unknown) => new Error('aborted', { cause })])
      it('succeeds if only background work rejects because the signal has aborted', async () => {
        const { signal } = run.local;
        const pending = run.call();
        await run.finish();
        assert.deepEqual(await escaping(wrap(signal.reason)), []);
        pending.resolve();
        assert.deepEqual([await run.finish(), run.late.length], [['returned'], 1]);
      });

    it('succeeds if an error escapes although no call has failed', async () => {
      const pending = run.call();
      await run.finish();
      run.escape('stray');
      pending.resolve();
      assert.deepEqual([await run.finish(), run.late], [['returned'], ['stray']]);
    });
  });
});

describe('the timeout of an attempt in a process', () => {
  const TIMEOUT_MS = 1000;
  let time: ManualTime;
  let timeouts: Timeouts;
  let expired: string[];
  /** The share of the time for which the event loop is occupied. */
  let utilization: number;

  /** Runs a synchronous test in simulated time. */
  const simulated = (test: () => void) => (): void => {
    time = new ManualTime();
    expired = [];
    utilization = 0.51;
    timeouts = new Timeouts((attempt, isDoubtful) => {
      expired.push(`${attempt} at ${time.now()}${isDoubtful ? ' in doubt' : ''}`);
    });
    mock.method(performance, 'eventLoopUtilization', (since?: object) => ({
      utilization: since && utilization,
    }));
    mock.method(globalThis, 'clearTimeout', (timer?: Timer) => timer?.stop());
    mock.method(globalThis, 'setTimeout', (expire: () => void, ms: number) => {
      const timer = time.timer(expire);
      timer.start(ms);
      return timer;
    });
    try {
      test();
    } finally {
      mock.reset();
    }
  };

  function assertExpires(...expected: string[]): void {
    time.advance(10 * TIMEOUT_MS);
    assert.deepEqual(expired, expected);
  }

  it(
    'is wall time for an attempt that runs alone, however busy it is',
    simulated(() => {
      timeouts.start(1, TIMEOUT_MS);
      timeouts.stop(1);
      timeouts.start(2, TIMEOUT_MS);
      assertExpires('2 at 1000');
    }),
  );

  it(
    'is wall time in a shared process that is busy for at most half of the time',
    simulated(() => {
      utilization = 0.5;
      for (const attempt of [1, 2]) timeouts.start(attempt, TIMEOUT_MS);
      assertExpires('1 at 1000', '2 at 1000');
    }),
  );

  it(
    'starts again once in a busier shared process, and then expires in doubt',
    simulated(() => {
      for (const attempt of [1, 2]) timeouts.start(attempt, TIMEOUT_MS);
      assertExpires('1 at 2000 in doubt', '2 at 2000 in doubt');
    }),
  );

  it(
    'counts the second time if the attempt has been alone since it started again',
    simulated(() => {
      for (const attempt of [1, 2]) timeouts.start(attempt, TIMEOUT_MS);
      timeouts.stop(2);
      assertExpires('1 at 2000');
    }),
  );

  it(
    'counts the second time if the process has been idle since it started again',
    simulated(() => {
      for (const attempt of [1, 2]) timeouts.start(attempt, TIMEOUT_MS);
      time.advance(TIMEOUT_MS);
      utilization = 0;
      assertExpires('1 at 2000', '2 at 2000');
    }),
  );
});
