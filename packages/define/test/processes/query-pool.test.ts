import assert from 'node:assert/strict';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { BroadcastChannel } from 'node:worker_threads';
import { codeOrigin } from '@coterie/contract/host';
import { temporaryFolder, until } from '@coterie/test-support';
import { systemTimers } from '../../dist/client/system-host.js';
import { TALLIED, type Tally } from '../../dist/handlers/call-tally.js';
import type { Evaluation } from '../../dist/handlers/query-job.js';
import { Arena } from '../../dist/storage/memory/arena.js';
import { decodeAnswer } from '../../dist/wire/index.js';
import { readValue, writeValue } from '../../dist/wire/values.js';
import { loadedCode } from '../../dist/workers/launch.js';
import { QueryPool } from '../../dist/workers/queries/query-pool.js';
import { ThreadBudget } from '../../dist/workers/queries/thread-budget.js';
import { ThreadLane, type LaneOwner } from '../../dist/workers/queries/thread-lane.js';

const PATIENCE_MS = 60_000;
const LONG_MS = 600_000;

let budget: ThreadBudget;
let pool: QueryPool;
const engines: Engine[] = [];

class Engine {
  readonly url: string;
  readonly lane: ThreadLane;
  /** What it has logged, and what its timers have thrown. */
  readonly errors: string[] = [];
  /** The sums of its reports, by the query's name and the name of the number. */
  readonly counted: Record<string, number> = {};
  holds = 0;
  limitMs = LONG_MS;

  constructor(name: string, options: Record<string, string> = {}) {
    this.url = new URL(`pooled-engine.js?${new URLSearchParams({ name, ...options })}`, import.meta.url).href;
    const view = { arena: new Arena(), root: 0, now: 0, unsafeKeys: '', section: {} };
    const guarded = (expire: () => void): void => {
      try {
        expire();
      } catch (error) {
        this.errors.push(String(error));
      }
    };
    const owner: LaneOwner = {
      code: loadedCode({ name, version: 1, modules: [this.url] }),
      timers: { timer: (expire) => systemTimers.timer(() => guarded(expire)) },
      hold: () => (this.holds++, { ...view, release: () => this.holds-- }),
      report: (report) =>
        report.kind === 'ran'
          ? this.count(report.tallies)
          : this.errors.push(String(report.kind === 'log' ? report.message : report.error)),
      loadEnded: (jobs) => jobs.forEach((job) => job.done({ outcome: undefined })),
    };
    this.lane = new ThreadLane(owner, pool);
    engines.push(this);
  }

  run(call: unknown[], done: (evaluation: Evaluation) => void): void {
    this.lane.run([{ line: writeValue(call), limitMs: this.limitMs, mode: 'plain', done }]);
  }

  async ask(...call: unknown[]): Promise<unknown> {
    const { outcome } = await new Promise<Evaluation>((resolve) => this.run(call, resolve));
    if (outcome?.kind !== 'answered') throw new Error(this.lane.failure);
    const answer = decodeAnswer(outcome.answer);
    if (answer.kind === 'failure') throw new Error(answer.failure.message);
    return readValue(answer.value);
  }

  private count(tallies: ReadonlyMap<string, Tally>): void {
    for (const [name, tally] of tallies)
      tally.forEach(({ value }, at) => {
        const key = `${name}.${TALLIED[at]}`;
        this.counted[key] = (this.counted[key] ?? 0) + value;
      });
  }
}

/** Two engines that have been imported by the same thread. */
async function neighbours(): Promise<[Engine, Engine]> {
  const [good, bad] = [new Engine('good'), new Engine('bad')];
  assert.equal(await good.ask('thread'), await bad.ask('thread'));
  return [good, bad];
}

describe('a pool of two query threads', function () {
  this.timeout(2 * PATIENCE_MS);
  let folder: string;

  // It applies to new threads only.
  before(() => setFlagsFromString('--max-old-space-size=96'));
  after(() => setFlagsFromString('--max-old-space-size=0'));

  beforeEach(() => {
    folder = temporaryFolder('coterie-pool-');
    budget = new ThreadBudget();
    pool = new QueryPool({ budget: () => budget, processBytes: Infinity }, false);
  });

  afterEach(() => {
    for (const { lane } of engines) lane.stop();
    rmSync(folder, { recursive: true });
    for (const { holds } of engines.splice(0)) assert.equal(holds, 0);
    budget.allow(10);
    assert.equal(budget.limitFor(0), 10, 'each thread returns to the budget');
  });

  /** Keeps a thread busy. The result ends the query, and returns its thread. */
  async function occupy(engine: Engine): Promise<() => Promise<unknown>> {
    const file = join(folder, `${engine.lane.id}`);
    const answer = engine.ask('waitsForRemoval', file);
    await until(() => existsSync(file), 'the query', PATIENCE_MS);
    return () => (rmSync(file), answer);
  }

  it('starts the second when the first is stalled, and no third', async () => {
    const busy = [await occupy(new Engine('first')), await occupy(new Engine('second'))];
    const others = Array.from({ length: 20 }, (_, at) => new Engine(`other-${at}`).ask('thread'));
    const freed = await busy[1]!();
    assert.deepEqual(new Set(await Promise.all(others)), new Set([freed]));
    assert.notEqual(await busy[0]!(), freed);
  });

  it('takes further threads from the budget that another pool has left', async () => {
    budget.allow(4);
    await new Engine('elsewhere').ask('thread');
    pool = new QueryPool({ budget: () => budget, processBytes: Infinity }, false);
    const busy = await Promise.all(['first', 'second', 'third'].map((name) => occupy(new Engine(name))));
    assert.equal(budget.limitFor(3), 3);
    assert.equal(new Set(await Promise.all(busy.map((release) => release()))).size, 3);
  });

  for (const [query, limitMs, error] of [
    ['loops', 100, /after 100 ms/],
    ['blocks', 100, /after 100 ms/],
    ['hoards', LONG_MS, /ended its thread.*memory/],
    ['endsThread', LONG_MS, /ended its thread/],
    ['exits', LONG_MS, /process\.exit/],
  ] as const)
    it(`fails only the query that ${query}, and its repetition leaves the others their thread`, async () => {
      const [good, bad] = await neighbours();
      bad.limitMs = limitMs;
      await Promise.all([assert.rejects(bad.ask(query), error), good.ask('thread')]);
      const thread = await good.ask('thread');
      await assert.rejects(bad.ask(query), error);
      assert.deepEqual([await good.ask('thread'), good.errors], [thread, []]);
    });

  for (const [end, endThread] of [
    ['the time limit of a query', (bad: Engine) => assert.rejects(bad.ask('loops'), /after 100 ms/)],
    ['a query', (bad: Engine) => assert.rejects(bad.ask('endsThread'), /ended its thread/)],
    ['the stop of another engine', (bad: Engine) => void bad.lane.stop()],
  ] as const)
    it(`counts each earlier query of a thread once if ${end} ends the thread`, async () => {
      const [good, bad] = await neighbours();
      await Promise.all(Array.from({ length: 300 }, () => good.ask('thread')));
      bad.limitMs = 100;
      await endThread(bad);
      await good.ask('logs', 0, 0);
      await until(() => good.counted['logs.count'] === 1, 'the report of the last query', PATIENCE_MS);
      assert.deepEqual([good.counted['thread.count'], good.counted['thread.errors']], [301, 0]);
    });

  it('counts the duration of a slow query that precedes one that exceeds its time limit', async () => {
    const engine = new Engine('slow');
    const release = await occupy(engine);
    const began = performance.now();
    await until(() => performance.now() - began > 30, 'a duration to count', PATIENCE_MS);
    await release();
    engine.limitMs = 100;
    await assert.rejects(engine.ask('loops'), /after 100 ms/);
    const { counted } = engine;
    await until(() => counted['loops.errors'] === 1, 'the report of the last query', PATIENCE_MS);
    assert.deepEqual([counted['waitsForRemoval.count'], counted['loops.count']], [1, 1]);
    assert.ok(counted['waitsForRemoval.microseconds']! >= 30_000);
  });

  for (const [lines, chars, passed] of [
    [1000, 1, 1000],
    [50_000, 1, 1000],
    [2, 500_000, 2],
    [20, 500_000, 2],
  ] as const)
    it(`passes on ${passed} of ${lines} log lines of length ${chars} from each run of a query`, async () => {
      const engine = new Engine('talkative');
      for (let run = 0; run < 2; run++) {
        await engine.ask('logs', lines, chars);
        const logged = engine.errors.splice(0);
        if (passed < lines) assert.match(logged.pop()!.slice(0, 200), /further lines are dropped/);
        assert.equal(logged.length, passed);
      }
    });

  it("repeats a query that has found the heap full of another engine's objects", async () => {
    const [good, bad] = await neighbours();
    const thread = await good.ask('thread');
    await bad.ask('keeps', 65);
    assert.equal(await good.ask('keeps', 65), 1);
    assert.notEqual(await good.ask('thread'), thread);
  });

  it('blames a looping callback on its engine, also after a query of another', async () => {
    const [good, bad] = await neighbours();
    await bad.ask('loopsOnMessage', folder);
    const thread = await good.ask('thread');
    const channel = new BroadcastChannel(folder).unref();
    channel.postMessage('now');
    await until(async () => (await good.ask('thread')) !== thread, 'a new thread', PATIENCE_MS);
    channel.close();
    assert.deepEqual([good.lane.isSuspect, bad.lane.isSuspect], [false, true]);
  });

  it('imports an engine although a callback of another loops', async () => {
    await new Engine('bad').ask('leavesLoop');
    const good = new Engine('good');
    await good.ask('thread');
    assert.equal(good.lane.isSuspect, false);
  });

  it('reports uncaught errors to their engine', async () => {
    const [good, bad] = await neighbours();
    await Promise.all([bad.ask('leavesErrors'), good.ask('thread')]);
    // Node.js 24 emits the exception of a worker's immediate twice.
    const distinct = (): string[] => [...new Set(bad.errors)];
    await until(() => distinct().length === 2, 'both errors', PATIENCE_MS);
    assert.deepEqual([good.errors, distinct()], [[], ['Error: rejected', 'Error: thrown']]);
  });

  for (const [mistake, error] of Object.entries({ throws: /not here/, 'never settles': /does not end/ }))
    it(`gives up only the engine whose import ${mistake}`, async () => {
      const [good, bad] = [new Engine('good'), new Engine('bad', { import: mistake })];
      await good.ask('thread');
      await Promise.all([assert.rejects(bad.ask('thread'), error), good.ask('thread')]);
      assert.equal(good.lane.isSuspect, false);
    });

  for (const mistake of ['blocks', 'waits'])
    it(`serves the others while an import ${mistake}`, async () => {
      const [good, bad] = [new Engine('good'), new Engine('bad', { import: mistake })];
      bad.lane.preload();
      await good.ask('thread');
      assert.equal(bad.lane.failure, undefined);
    });

  it("lets suspects share a thread, but not wait for each other's long query", async () => {
    const [first, second] = [new Engine('first'), new Engine('second')];
    for (const engine of [first, second]) await assert.rejects(engine.ask('endsThread'));
    assert.equal(await first.ask('thread'), await second.ask('thread'));
    const release = await occupy(first);
    assert.notEqual(await second.ask('thread'), await release());
  });

  it('ends the thread of a stopped engine, after the query of another', async () => {
    const [good, stopped] = await neighbours();
    const thread = await good.ask('thread');
    const release = await occupy(good);
    stopped.run(['thread'], () => assert.fail('it has stopped'));
    assert.equal(stopped.lane.stop().length, 1);
    assert.equal(await release(), thread);
    const next = await good.ask('thread');
    assert.notEqual(next, thread);
    assert.equal(await new Engine('bad').ask('thread'), next);
  });

  it('tells an engine from a copy that another engine has imported', async () => {
    const [copied, imported] = [new Engine('copied'), new Engine('imported')];
    const thread = await new Engine('first', { also: `${copied.url}&copy` }).ask('thread');
    await new Engine('second', { also: imported.url }).ask('thread');
    for (const engine of [copied, imported])
      assert.deepEqual([await engine.ask('url'), await engine.ask('thread')], [engine.url, thread]);
  });

  it('answers each engine in its own async context, and passes an exception to its timers', async () => {
    for (const engine of [new Engine('first'), new Engine('second')]) {
      const origin = {};
      codeOrigin.run(origin, () =>
        engine.run(['thread'], () => {
          throw new Error(`own context: ${codeOrigin.getStore() === origin}`);
        }),
      );
      await until(() => engine.errors.length > 0, 'the error', PATIENCE_MS);
      assert.deepEqual(engine.errors, ['Error: own context: true']);
    }
  });
});
