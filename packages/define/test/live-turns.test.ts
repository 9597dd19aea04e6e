import assert from 'node:assert/strict';
import { ManualTime } from '@coterie/test-support/manual-time';
import { Watches } from '../dist/ring/live/watches.js';
import type { Watcher } from '../dist/ring/queries.js';
import { success, type WatchResult } from '../dist/wire/index.js';

const SUBSCRIBERS = 20;
const WRITE_MS = 10;

describe('The live queries on one connection', () => {
  let time: ManualTime;
  let watches: Watches;
  let version: number;
  /** The number of results that each subscriber has received, and the last of them. */
  let counts: number[];
  let last: string[];
  /** The connection is behind while it holds as many whole results as its capacity. */
  let connection: { unread: number; capacity: number; mostUnread: number };
  let client: object;
  let beforeSlowAnswer: () => unknown;

  /** Each result contains the version, and its call unless that begins with "equal". */
  function ask(call: string, _linearizable: boolean, watcher: Watcher): void {
    const answer = success(`${version}${call.startsWith('equal') ? '' : ` ${call}`}`);
    const finish = (): void => {
      if (call === 'slow') beforeSlowAnswer();
      watcher.read([['a', 'b']]);
      watcher.answer(call === 'blocked' ? { kind: 'waitsForIndex' } : { kind: 'answered', answer });
    };
    time.timer(finish).start(call === 'slow' ? 250 : 1);
  }

  function subscribe(callOf: (watch: number) => string, readsRepeats = true): void {
    for (let watch = 0; watch < SUBSCRIBERS; watch++)
      watches.set(client as never, {
        kind: 'begin',
        watch,
        call: callOf(watch),
        ...(readsRepeats && { readsRepeats }),
      });
  }

  /** @param readEvery the client reads `readCount` results after so many writes */
  function write(count: number, readEvery = 1, readCount = Infinity): void {
    for (let at = 1; at <= count; at++) {
      version++;
      watches.changed(['a']);
      time.advance(WRITE_MS);
      if (at % readEvery === 0) connection.unread = Math.max(0, connection.unread - readCount);
    }
  }

  beforeEach(() => {
    [time, version, counts, last] = [new ManualTime(), 0, Array<number>(SUBSCRIBERS).fill(0), []];
    connection = { unread: 0, capacity: 5, mostUnread: 0 };
    beforeSlowAnswer = () => undefined;
    let latest = '';
    client = {
      get behind() {
        return connection.unread >= connection.capacity;
      },
      dispatch(_id: number, _codec: unknown, { watch, answer }: WatchResult) {
        if (answer !== '') connection.mostUnread = Math.max(connection.mostUnread, ++connection.unread);
        counts[watch]!++;
        last[watch] = latest = answer || latest;
      },
    };
    watches = new Watches({ Timers: time } as never, {
      isCurrent: () => true,
      isAdmission: () => false,
      ask,
    });
  });

  for (const [title, callOf, readsRepeats] of [
    ['different results', String, true],
    ['one query, for a client that reads no repeats', () => 'equal', false],
    ['equal results, for a client that reads no repeats', (watch: number) => `equal ${watch}`, false],
    ['a few queries', (watch: number) => `${watch % 7}`, false],
  ] as const)
    for (const [pace, readEvery, readCount] of [
      ['at once', 1, Infinity],
      ['slowly', 7, 2],
    ] as const)
      it(`get equal shares of ${title}, if the client reads ${pace}`, () => {
        subscribe(callOf, readsRepeats);
        write(800, readEvery, readCount);
        const [least, most] = [Math.min(...counts), Math.max(...counts)];
        assert.ok(least >= 8 && most <= 2 * least, counts.join());
        assert.ok(connection.mostUnread <= connection.capacity + 1);
        connection.capacity = Infinity;
        time.advance(300);
        for (const answer of last) assert.ok(answer.startsWith(success(`${version}`)), answer);
      });

  for (const call of [() => 'equal', (watch: number) => `equal ${watch}`])
    it(`all get every result of "${call(1)}", which is sent once`, () => {
      subscribe(call);
      write(50);
      assert.deepEqual([new Set(counts), connection.mostUnread], [new Set([50]), 1]);
    });

  it('serve a slow query, although the connection is always full when it ends', () => {
    subscribe((watch) => (watch === 0 ? 'slow' : `${watch}`));
    beforeSlowAnswer = () => (connection.unread = connection.capacity);
    write(500);
    assert.ok(Math.min(...counts) >= 3, counts.join());
  });

  for (const other of ['slow', 'blocked'])
    it(`stop taking turns when all results fit again, even beside a ${other} query`, () => {
      subscribe((watch) => (watch === 0 ? other : `${watch}`));
      write(50);
      connection.capacity = Infinity;
      write(30);
      counts.fill(0);
      write(50);
      assert.deepEqual(new Set(counts.slice(1)), new Set([50]));
    });
});
