import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { Session } from 'node:inspector';
import { setTimeout as sleep } from 'node:timers/promises';
import { runInNewContext } from 'node:vm';
import { Worker } from 'node:worker_threads';
import { until } from '@coterie/test-support';
import { systemTerminator } from '../dist/supervision/terminator.js';

const MODULE = new URL('../dist/supervision/terminator.js', import.meta.url).href;
/** No test waits for so long. */
const FAR_MS = 3_600_000;

const run = systemTerminator()!;

function loop(): void {
  for (;;);
}

function compute(ms: number): void {
  for (const end = performance.now() + ms; performance.now() < end;);
}

function threads(): string[] {
  return readdirSync('/proc/self/task').filter((id) => {
    try {
      return readFileSync(`/proc/self/task/${id}/comm`, 'utf8') === 'time-limit\n';
    } catch {
      return false;
    }
  });
}

function wakeUps(thread: string): number {
  const status = readFileSync(`/proc/self/task/${thread}/status`, 'utf8');
  return Number(/^voluntary_ctxt_switches:\s*(\d+)/m.exec(status)![1]);
}

/** Starts a worker whose code has `run`, and waits for its first message. */
async function workerWith(code: string): Promise<Worker> {
  const source = `import(${JSON.stringify(MODULE)}).then(({ systemTerminator }) => {
    const run = systemTerminator();
    const post = (value) => require('node:worker_threads').parentPort.postMessage(value);
    ${code}
  });`;
  const worker = new Worker(source, { eval: true });
  await once(worker, 'message');
  return worker;
}

describe('The resident thread of the time limit', () => {
  // A termination must not hit the lazy loading of this clock.
  before(() => compute(1));

  const ENDLESS: Readonly<Record<string, () => void>> = {
    'a loop': loop,
    'a loop that catches all errors': () => {
      for (;;)
        try {
          loop();
        } catch {}
    },
    'a regular expression': () => void /^(a+)+$/.test(`${'a'.repeat(60)}b`),
    'a blocking wait': () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0),
  };
  for (const [name, work] of Object.entries(ENDLESS))
    it(`terminates ${name}, and not before the timeout`, () => {
      const began = performance.now();
      assert.equal(run(work, 20), false);
      assert.ok(performance.now() - began >= 20);
    });

  it('lets work finish within its timeout, also when that of an earlier call passes meanwhile', () => {
    run(() => undefined, 10);
    assert.ok(run(() => compute(40), FAR_MS));
  });

  it('keeps a short timeout after a long one', () => {
    assert.ok(run(() => undefined, Infinity));
    assert.equal(run(loop, 5), false);
  });

  it('passes the error of the work on, and no longer watches it', () => {
    const error = new Error('own');
    const fail = (): void => {
      throw error;
    };
    assert.throws(() => run(fail, 200), error);
    compute(250);
  });

  it('leaves no termination behind when timeouts expire as the work ends', () => {
    const outcomes = new Set<boolean>();
    for (let round = 0; round < 2000 || outcomes.size < 2; round++) {
      let hasEnded = false;
      const work = (): void => {
        compute((round % 40) / 100);
        hasEnded = true;
      };
      const finished = run(work, 0.1);
      assert.ok(hasEnded || !finished);
      outcomes.add(finished);
    }
  });

  it('refuses a timeout that is no duration', () => {
    for (const timeout of [-1, NaN]) assert.throws(() => run(loop, timeout), RangeError);
  });

  it('ends only the inner one of two calls if that has the earlier deadline', () => {
    let inner: boolean | undefined;
    assert.ok(run(() => void (inner = run(loop, 5)), FAR_MS));
    assert.equal(inner, false);
  });

  it('ends both calls if the outer one has the earlier deadline', () => {
    let hasReturned = false;
    const outer = (): void => {
      run(loop, FAR_MS);
      hasReturned = true;
    };
    assert.equal(run(outer, 20), false);
    assert.equal(hasReturned, false);
  });

  it('watches the outer call again after an inner one was terminated', () => {
    assert.equal(
      run(() => (run(loop, 1), loop()), 50),
      false,
    );
  });

  it("lets another's termination pass, such as that of vm or of the watchdog", () => {
    const work = (): boolean => run(loop, FAR_MS);
    assert.throws(() => runInNewContext('work()', { work }, { timeout: 20 }), /timed out/);
  });

  it('terminates work while a debugger is enabled', () => {
    const session = new Session();
    session.connect();
    try {
      session.post('Debugger.enable');
      assert.equal(run(loop, 20), false);
    } finally {
      session.disconnect();
    }
  });

  it('is one thread for all calls, which does not wake at rest', async () => {
    for (let call = 0; call < 100; call++) run(() => undefined, 10);
    const [thread, ...others] = threads();
    assert.deepEqual(others, []);
    // It sleeps until the last deadline, and then for good.
    await until(async () => {
      const before = wakeUps(thread!);
      await sleep(500);
      return wakeUps(thread!) === before;
    }, 'half a second without a wake-up');
  });

  const BUSY: Readonly<Record<string, string>> = {
    'within its timeout': `run(() => { post(); for (;;); }, ${FAR_MS});`,
    'whose timeouts keep expiring': 'post(); for (;;) try { run(() => { for (;;); }, 0); } catch {}',
  };
  for (const [name, code] of Object.entries(BUSY))
    it(`lets Node.js terminate a worker ${name}, and ends with it`, async () => {
      const before = threads();
      for (let round = 0; round < 5; round++) await (await workerWith(code)).terminate();
      await until(() => threads().length === before.length, 'the end of their threads');
    });
});
