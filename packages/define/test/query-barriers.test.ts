import assert from 'node:assert/strict';
import { ManualTime } from '@coterie/test-support/manual-time';
import { Queries, type Query } from '../dist/ring/queries.js';
import { QueryGate } from '../dist/ring/query-gate.js';

/** What has happened to the queries, in order. */
let events: string[];
const happened = (): string[] => events.splice(0);
const linesOf = (queries: readonly Query[]): string => queries.map(({ line }) => line.trim()).join();

function query(line: string, more: Partial<Query> = {}): Query {
  const answer: Query['answer'] = ({ kind }) => void events.push(`${line.trim()} ${kind}`);
  return { line, linearizable: false, watcher: undefined, answer, ...more };
}

const deferrable = (line: string, more: Partial<Query> = {}): Query =>
  query(line, { defer: () => void events.push(`${line.trim()} deferred`), ...more });

describe("The queries of a node's clients", () => {
  const LINEARIZABLE = { linearizable: true };
  let lease: number;
  let canSend: boolean;
  let running: Query[];
  let queries: Queries;

  function queriesWith(refusals: { report(): void } | undefined): Queries {
    return new Queries({
      run: (batch) => void (running.push(...batch), events.push(`run ${linesOf(batch)}`)),
      sendBarrier: () => canSend && events.push('barrier') > 0,
      lease: () => lease,
      refusals,
    });
  }

  async function deliverBarrier(): Promise<void> {
    queries.barrierDelivered();
    await Promise.resolve();
  }

  beforeEach(() => {
    [events, running, lease, canSend] = [[], [], 1, true];
    queries = queriesWith({ report: () => void events.push('reported') });
  });

  for (const [what, more, remaining, waits] of [
    ['an ordinary query while the node has a lease', {}, 1, false],
    ['an ordinary query when the lease has ended', {}, 0, true],
    ['a fence when the lease has ended', { mode: 'fence' }, 0, true],
    ['a stale query when the lease has ended', { mode: 'stale' }, 0, false],
    ['a linearizable query while the node has a lease', LINEARIZABLE, 1, true],
    ['a query that is both linearizable and stale', { ...LINEARIZABLE, mode: 'stale' }, 1, true],
  ] as const)
    it(`${waits ? 'wait' : 'do not wait'} for a barrier before ${what}`, async () => {
      lease = remaining;
      queries.add(query('a', more));
      await Promise.resolve();
      assert.deepEqual(happened(), [waits ? 'barrier' : 'run a']);
      await deliverBarrier();
      assert.deepEqual(happened(), waits ? ['run a'] : []);
      assert.deepEqual([running[0]!.linearizable, running[0]!.mode], [waits, query('a', more).mode]);
      queries.add(deferrable('b', more));
      await Promise.resolve();
      assert.deepEqual(happened(), [waits ? 'b deferred' : 'run b']);
    });

  it('rely only on a barrier that was sent after they arrived', async () => {
    for (const line of 'abc') queries.add(query(line, LINEARIZABLE));
    assert.deepEqual(happened(), ['barrier']);
    await deliverBarrier();
    assert.deepEqual(happened(), ['barrier', 'run a']);
    await deliverBarrier();
    assert.deepEqual(happened(), ['run b,c']);
  });

  it('run together at the end of the turn', async () => {
    queries.add(query('a', LINEARIZABLE));
    queries.add(query('b'));
    queries.add(query('c'));
    assert.deepEqual(happened(), ['barrier']);
    await deliverBarrier();
    assert.deepEqual(happened(), ['run b,c,a']);
  });

  it('are refused if the barrier cannot be sent', () => {
    canSend = false;
    queries.add(query('a', LINEARIZABLE));
    assert.deepEqual(happened(), ['a unavailable']);
  });

  it('are all refused when the ring changes', async () => {
    queries.add(query('a'));
    for (const line of 'bc') queries.add(query(line, LINEARIZABLE));
    queries.reset();
    await deliverBarrier();
    assert.deepEqual(happened(), ['barrier', 'a unavailable', 'b unavailable', 'c unavailable']);
  });

  describe('that wait', () => {
    /** With its overhead, this is half of the limit. */
    const HALF = { line: 'half'.padEnd(16 * 1024 * 1024 - 200) };
    const add = (extra = ''): void => {
      queries.add(deferrable('half', { line: HALF.line + extra }));
    };

    it('are limited to 32 Mi characters', () => {
      add();
      add(' ');
      assert.deepEqual(happened(), ['reported', 'half unavailable']);
      add();
      assert.deepEqual(happened(), []);
      queries.reset();
    });

    it('are limited on a node that counts no refusals', () => {
      queries = queriesWith(undefined);
      for (let count = 0; count < 3; count++) add();
      assert.deepEqual(happened(), ['half unavailable']);
      queries.reset();
    });

    it('make room when they are answered or deferred', async () => {
      const large = (): Query => deferrable('a', { line: 'a'.repeat(20 * 1024 * 1024) });
      const source = { run: (batch: readonly Query[]) => running.push(...batch), lease: () => 1 };
      queries = new Queries(source as never);
      queries.add(large());
      await Promise.resolve();
      running[0]!.answer({ kind: 'answered', answer: '' });
      queries.add(large());
      await Promise.resolve();
      running[1]!.defer!();
      queries.add(large());
      await Promise.resolve();
      assert.deepEqual([happened(), running.length], [['a answered', 'a deferred'], 3]);
    });
  });
});

describe('The gate for queries', () => {
  let isCurrent: boolean;
  let replica: { tables: { started: boolean } };
  let reads: {
    hasVersion: boolean;
    run(queries: Query[], stopped?: (query: Query) => void): void;
    runBesideUnsafe(queries: Query[]): void;
  };
  let time: ManualTime;
  /** Reports that a guarded query has met an unsafe write. */
  let stop: (query: Query) => void;
  let gate: QueryGate;

  function end(step: ReturnType<QueryGate['stepApplied']>, safe: boolean): void {
    step.safe = safe;
    gate.release(step);
  }

  beforeEach(() => {
    [events, isCurrent] = [[], true];
    replica = { tables: { started: true } };
    reads = {
      hasVersion: true,
      runBesideUnsafe: (queries) => void events.push(`beside unsafe ${linesOf(queries)}`),
      run(queries, stopped) {
        events.push(`${stopped ? 'guarded' : 'run'} ${linesOf(queries)}`);
        if (stopped) stop = stopped;
      },
    };
    const sender = {
      isCurrent: () => isCurrent,
      trySend: (step: object) => events.push(JSON.stringify(step)),
    };
    time = new ManualTime();
    gate = new QueryGate(sender as never, replica as never, { reads } as never, time);
  });

  const kinds = (): Query[] => [
    query('plain'),
    query('stale', { mode: 'stale' }),
    query('linearizable', { linearizable: true, mode: 'stale' }),
    query('fence', { mode: 'fence' }),
  ];

  it('runs stale queries unguarded, others guarded, and linearizable ones and fences when the last step is safe', () => {
    const step = gate.stepApplied();
    gate.run(kinds());
    assert.deepEqual(happened(), ['run stale', 'guarded plain']);
    gate.stepApplied();
    end(step, true);
    assert.deepEqual(happened(), ['run linearizable,fence']);
  });

  it('runs each kind at once if no step is in doubt', () => {
    for (const each of kinds()) gate.run([each]);
    end(gate.stepApplied(), true);
    gate.run([query('fence', { mode: 'fence' })]);
    assert.deepEqual(happened(), [
      'guarded plain',
      'run stale',
      'run linearizable',
      'run fence',
      'run fence',
    ]);
  });

  it('lets all kinds wait while there is no safe version, and refuses them if the step turns out unsafe', () => {
    reads.hasVersion = false;
    const step = gate.stepApplied();
    gate.run(kinds());
    assert.deepEqual(happened(), []);
    end(step, false);
    assert.deepEqual(
      happened().sort(),
      kinds()
        .map(({ line }) => `${line} unavailable`)
        .sort(),
    );
  });

  const TICK = '{"kind":"tick","isBarrier":false}';

  for (const stable of [true, false])
    it(`reads on after a failed step, and ${stable ? 'runs' : 'refuses'} a linearizable query whose barrier ${stable ? 'all' : 'not all'} members have`, () => {
      const confirm = gate.barrierApplied();
      end(gate.stepApplied(), false);
      gate.run(kinds());
      stop(query('unsafe'));
      assert.deepEqual(happened(), [
        TICK,
        'run stale',
        'guarded plain',
        'fence unavailable',
        'unsafe unavailable',
      ]);
      confirm(stable);
      assert.deepEqual(happened(), [stable ? 'beside unsafe linearizable' : 'linearizable unavailable']);
    });

  it('sends a step each second after a failed one, until another is in flight', () => {
    end(gate.stepApplied(), true);
    time.advance(5000);
    assert.deepEqual(happened(), []);
    end(gate.stepApplied(), false);
    time.advance(2000);
    gate.stepApplied();
    time.advance(5000);
    assert.deepEqual(happened(), [TICK, TICK]);
  });

  it('refuses even a stale query on a node that is not current', () => {
    isCurrent = false;
    gate.run([query('a', { mode: 'stale' })]);
    assert.deepEqual(happened(), ['a unavailable']);
  });

  it('refuses queries on a replaced state, and sends a step that will show whether it is safe', () => {
    reads.hasVersion = false;
    gate.stateReplaced();
    gate.run([query('a')]);
    assert.deepEqual(happened(), ['{"kind":"tick","isBarrier":false}', 'a unavailable']);
    replica.tables.started = false;
    gate.run([query('a')]);
    assert.deepEqual(happened(), ['run a']);
  });

  describe('with a query that has met an unsafe write', () => {
    beforeEach(() => {
      gate.run([query('first')]);
      happened();
    });

    it('defers it if it may, and otherwise runs it when the write is safe', () => {
      const step = gate.stepApplied();
      stop(deferrable('a'));
      stop(query('b'));
      assert.deepEqual(happened(), ['a deferred']);
      end(step, true);
      assert.deepEqual(happened(), ['run b']);
    });

    it('runs it at once if the write has become safe since', () => {
      stop(deferrable('a'));
      assert.deepEqual(happened(), ['run a']);
    });

    it('refuses it if the node is no longer current', () => {
      isCurrent = false;
      stop(query('a'));
      assert.deepEqual(happened(), ['a unavailable']);
    });
  });
});
