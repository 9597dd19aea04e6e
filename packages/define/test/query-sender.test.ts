import assert from 'node:assert/strict';
import { ManualTime } from '@coterie/test-support/manual-time';
import type { Call, CallOptions } from '../dist/client/calls.js';
import { ParkedQueries } from '../dist/client/parked-queries.js';
import { QuerySender } from '../dist/client/query-sender.js';
import { EventId, RequestId, type QueryOutcome } from '../dist/wire/index.js';

const ANSWERED = { kind: 'answered', answer: '' } as const;
const UNAVAILABLE: QueryOutcome = { kind: 'unavailable' };
const BLOCKED: QueryOutcome = { kind: 'waitsForIndex' };
const range = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, at) => first + at);

interface Request {
  readonly query?: number;
  readonly fence?: number;
  readonly linearizable: boolean;
  readonly onUnsafe?: string;
}

describe("The sender of a client's queries", () => {
  type Done = (outcome: QueryOutcome | undefined) => void;
  let host: ManualTime & { reads?: { run(line: string, inline: boolean, done: Done): void } };
  let sender: QuerySender;
  let link: never;
  let listeners: Map<number, (event: object) => void>;
  /** Each request as its number and its flags. */
  let requests: string[];
  /** What the sender has told its owner. */
  let told: string[];
  let waitsForIndex: boolean;

  function connect(): void {
    listeners = new Map();
    const send = (id: number, _: unknown, request: Request, contexts?: string[]): void => {
      assert.deepEqual(contexts, id === RequestId.query ? ['context'] : undefined);
      const name = id === RequestId.query ? request.query : `fence ${request.fence}`;
      requests.push(
        [name, request.linearizable && 'linearizable', request.onUnsafe].filter(Boolean).join(' '),
      );
    };
    link = { on: (id: number, _: unknown, listener: never) => listeners.set(id, listener), send } as never;
    sender.connected(link);
  }

  function add(options: CallOptions = {}, count = 1, after = 0): void {
    const call = { line: 'q', context: 'context', options, after, resolve() {}, reject() {} };
    for (let added = 0; added < count; added++)
      sender.add(call as unknown as Call, options.independent ?? false);
  }

  function sent(oldestCommand = 1): string[] {
    sender.send(link, oldestCommand);
    return requests.splice(0);
  }

  const answer = (query: number, outcome: QueryOutcome = ANSWERED): void =>
    listeners.get(EventId.result)!({ query, outcome });
  const defer = (query: number): void => listeners.get(EventId.deferred)!({ query });
  const endFence = (fence: number, hasPassed: boolean): void =>
    listeners.get(EventId.fenced)!({ fence, hasPassed });

  function fill(count: number): void {
    add({}, count);
    assert.equal(sent().length, count);
  }

  beforeEach(() => {
    [host, requests, told, waitsForIndex] = [new ManualTime(), [], [], true];
    const tell = (what: string) => (): void => void told.push(what);
    sender = new QuerySender(host as never, {
      ended: tell('ended'),
      flush: tell('flush'),
      flushSoon: tell('soon'),
      waitForQuorum: tell('quorum'),
      pause: tell('pause'),
      waitForDisks: tell('disks'),
      waitForIndex: () => (told.push('index'), waitsForIndex),
    });
    connect();
  });

  it('asks for the consistency of the options, of which `linearizable` overrides `stale`', () => {
    for (const options of [
      {},
      { linearizable: false, stale: false },
      { stale: true },
      { linearizable: true },
      { linearizable: true, stale: true },
      { inline: true, independent: true },
    ])
      add(options);
    assert.deepEqual(sent(), ['1', '2', '3 ignore', '4 linearizable', '5 linearizable', '6']);
  });

  it('has 32 queries in flight, of which 24 may wait on the node', () => {
    add({}, 34);
    assert.deepEqual(sent(), [
      ...range(1, 24).map(String),
      ...range(25, 32).map((query) => `${query} defer`),
    ]);
    answer(1);
    assert.deepEqual([told, sent()], [['ended', 'soon'], ['33 defer']]);
    sender.queries.take(2);
    assert.deepEqual(sent(), ['34 defer']);
  });

  it('sends a query after the commands before it have ended, unless the query is independent', () => {
    add({}, 1, 5);
    add({ independent: true });
    add({}, 1, 5);
    assert.deepEqual([sent(5), sent(5), sent(6)], [['2'], [], ['1', '3']]);
  });

  it('limits independent queries in the same way, and sends none twice', () => {
    add({}, 1, 5);
    add({ independent: true }, 34);
    assert.equal(sent(5).length, 32);
    answer(2);
    assert.deepEqual(sent(5), ['34 defer']);
    defer(3);
    answer(4, BLOCKED);
    assert.deepEqual(sent(5), ['35 defer', 'fence 1']);
  });

  it('sends a deferred query again when its fence has passed, and then lets it wait for nothing', () => {
    add({ linearizable: true });
    add();
    sent();
    defer(2);
    assert.deepEqual([told.splice(0), sent()], [['soon'], ['fence 1']]);
    defer(1);
    assert.deepEqual(sent(), ['fence 2 linearizable']);
    endFence(2, true);
    assert.deepEqual([told, sent(), sent()], [['soon', 'soon'], ['1 ignore'], []]);
  });

  it('keeps the consistency of a deferred query whose fence has failed, or whose connection has ended', () => {
    add({ linearizable: true });
    sent();
    defer(1);
    sent();
    endFence(1, false);
    assert.deepEqual([told, sent()], [['soon', 'pause'], ['1 linearizable']]);
    defer(1);
    sent();
    endFence(2, true);
    sender.connected(undefined);
    connect();
    assert.deepEqual(sent(), ['1 linearizable']);
  });

  it('sends no fence for a query that has ended', () => {
    fill(1);
    sender.queries.take(1);
    defer(1);
    assert.deepEqual(sent(), []);
  });

  it('lets a query whose fence has passed wait for room', () => {
    fill(32);
    defer(1);
    add();
    assert.deepEqual(sent(), ['33 defer', 'fence 1']);
    endFence(1, true);
    assert.deepEqual(sent(), []);
    answer(2);
    assert.deepEqual(sent(), ['1 ignore']);
  });

  it('parks a linearizable query only if it may not wait on the node', () => {
    fill(23);
    add({ linearizable: true }, 2);
    add();
    assert.deepEqual(sent(), ['24 linearizable', '26 defer', 'fence 1 linearizable']);
  });

  it('repeats refused queries with their own consistency, and no others', () => {
    add({ linearizable: true }, 5);
    sent();
    answer(5);
    for (const query of [1, 4]) {
      defer(query);
      sent();
    }
    endFence(1, true);
    assert.deepEqual(sent(), ['1 ignore']);
    told.length = 0;
    answer(1, UNAVAILABLE);
    answer(2, UNAVAILABLE);
    assert.deepEqual(told, ['quorum', 'soon', 'quorum', 'soon']);
    assert.deepEqual(sent(), ['1 linearizable', '2 linearizable']);
  });

  it('repeats a query that waits for an index after a pause, unless it has ended or failed', () => {
    fill(3);
    sender.queries.take(2);
    answer(1, BLOCKED);
    answer(2, BLOCKED);
    waitsForIndex = false;
    answer(3, BLOCKED);
    assert.deepEqual([told.splice(0), sent()], [['ended', 'index', 'soon', 'soon', 'index', 'soon'], []]);
    host.advance(50);
    assert.deepEqual([told, sent()], [['flush'], ['1']]);
  });

  it('does not repeat a parked query that has ended', () => {
    fill(1);
    answer(1, BLOCKED);
    sender.queries.take(1);
    host.advance(50);
    assert.deepEqual(sent(), []);
  });

  describe('with tables in this process', () => {
    let runs: { inline: boolean; done: Done }[];

    beforeEach(() => {
      runs = [];
      host.reads = { run: (_, inline, done) => void runs.push({ inline, done }) };
    });

    it('runs all queries there, except linearizable ones', () => {
      for (const options of [{}, { inline: true }, { stale: true }, { linearizable: true, inline: true }])
        add(options);
      assert.deepEqual(sent(), ['4 linearizable']);
      assert.deepEqual(
        runs.map(({ inline }) => inline),
        [false, true, false],
      );
    });

    it('asks the node if the tables cannot answer, and ignores an outcome from before a reconnection', () => {
      add({ stale: true }, 3);
      sent();
      runs[0]!.done(ANSWERED);
      runs[1]!.done(undefined);
      assert.deepEqual([requests, sender.queries.size], [['2 ignore'], 2]);
      connect();
      runs[2]!.done(ANSWERED);
      assert.equal(sender.queries.size, 2);
    });

    it('delivers an immediate answer only after it has sent the other queries', async () => {
      host.reads = { run: (_line, _inline, done) => done(ANSWERED) };
      add();
      assert.deepEqual([sent(), told], [[], []]);
      await Promise.resolve();
      assert.deepEqual(told, ['ended', 'soon']);
    });

    it('asks the node until an answer proves that it has a new subscription', () => {
      sender.listenBarrier.listening(['changed']);
      add();
      assert.deepEqual(sent(), ['1']);
      answer(1);
      add();
      assert.deepEqual([sent(), runs.length], [[], 1]);
      connect();
      sender.listenBarrier.listening(['changed']);
      assert.deepEqual(sent(), ['2']);
    });
  });
});

describe('Parked queries', () => {
  let time: ManualTime;
  let flushes: number;
  let parked: ParkedQueries;

  function ready(): [number, boolean][] {
    const all = [...parked.ready];
    parked.ready.clear();
    return all;
  }
  const readyNumbers = (): number[] => ready().map(([query]) => query);

  beforeEach(() => {
    [time, flushes] = [new ManualTime(), 0];
    parked = new ParkedQueries(time, 2, () => flushes++);
  });

  it('share a fence, which is linearizable if any of its own queries is', () => {
    const fenceOf = (...flags: boolean[]): unknown => {
      flags.forEach((flag, query) => parked.defer(query, flag));
      return parked.takeFence();
    };
    assert.deepEqual(
      [fenceOf(false), fenceOf(true, false), fenceOf(), fenceOf(false), fenceOf(false, true)],
      [
        { fence: 1, linearizable: false },
        { fence: 2, linearizable: true },
        undefined,
        { fence: 3, linearizable: false },
        { fence: 4, linearizable: true },
      ],
    );
  });

  it('rely only on a fence that was sent after they were deferred, and on that only once', () => {
    for (const query of [1, 2]) parked.defer(query, false);
    parked.takeFence();
    parked.defer(3, false);
    parked.takeFence();
    parked.delete(2);
    parked.fenceEnded(1, true);
    assert.deepEqual(ready(), [[1, true]]);
    parked.fenceEnded(1, true);
    parked.fenceEnded(2, false);
    assert.deepEqual(ready(), [[3, false]]);
  });

  it('rely on no fence of an earlier connection', () => {
    parked.defer(1, false);
    parked.takeFence();
    parked.defer(2, false);
    parked.reset();
    parked.fenceEnded(1, true);
    assert.equal(parked.takeFence(), undefined);
    assert.deepEqual(ready(), [
      [1, false],
      [2, false],
    ]);
  });

  it('probe for an index every 50 ms, a few at a time', () => {
    parked.block(1);
    time.advance(49);
    for (const query of [2, 3]) parked.block(query);
    assert.deepEqual(ready(), []);
    time.advance(1);
    assert.deepEqual(ready(), [
      [1, false],
      [2, false],
    ]);
    time.advance(50);
    assert.deepEqual(ready(), []);
    parked.defer(1, false);
    time.advance(500);
    assert.deepEqual([readyNumbers(), flushes], [[3], 3]);
  });

  it('all go ahead when a probe has ended, but not when another query has', () => {
    for (const query of range(1, 5)) parked.block(query);
    time.advance(50);
    parked.delete(3);
    assert.deepEqual([...parked.ready.keys()], [1, 2]);
    time.advance(50);
    parked.delete(1);
    time.advance(500);
    assert.deepEqual([readyNumbers(), flushes], [[2, 4, 5], 2]);
  });
});
