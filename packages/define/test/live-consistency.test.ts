import assert from 'node:assert/strict';
import { ManualTime } from '@coterie/test-support/manual-time';
import { invalid } from '../dist/handlers/invocation.js';
import { Watches } from '../dist/ring/live/watches.js';
import type { Watcher } from '../dist/ring/queries.js';
import { success } from '../dist/wire/index.js';

const RETRY_MS = 100;

describe('The runs of a live query', () => {
  let time: ManualTime;
  let watches: Watches;
  let isCurrent: boolean;
  let asked: string[];
  let run: Watcher;
  /** How often a timer has expired. */
  let wakeUps: number;

  function subscribe(call = 'q') {
    const results: string[] = [];
    const dispatch = (...[, , { answer }]: [number, unknown, { answer: string }]) => results.push(answer);
    const client = { behind: false, dispatch, results };
    watches.set(client as never, { kind: 'begin', watch: 1, call } as never);
    return client;
  }

  /** Returns the consistency of each run that begins within this time. */
  function runs(milliseconds = 0): string[] {
    time.advance(milliseconds);
    return asked.splice(0);
  }

  /** Ends the last run, which has read the keys b, d and f. */
  function finish(value = '1'): void {
    run.read(Array.from('bdf', (key) => [key, `${key}\0`]));
    run.answer({ kind: 'answered', answer: success(value) });
  }

  function established() {
    const client = subscribe();
    assert.deepEqual(runs(), ['linearizable']);
    finish();
    return client;
  }

  /** Returns a subscriber whose second run has begun. */
  function running() {
    const client = established();
    watches.changed();
    assert.deepEqual(runs(), ['ordinary']);
    return client;
  }

  beforeEach(() => {
    [time, isCurrent, asked, wakeUps] = [new ManualTime(), true, [], 0];
    const timer = (expire: () => void): unknown => time.timer(() => (wakeUps++, expire()));
    watches = new Watches({ Timers: { timer } } as never, {
      isCurrent: () => isCurrent,
      isAdmission: () => false,
      ask(_, linearizable, watcher) {
        asked.push(linearizable ? 'linearizable' : 'ordinary');
        run = watcher;
      },
    });
  });

  it('are linearizable only for the first result of a subscriber, which no earlier run provides', () => {
    const first = running();
    const second = subscribe();
    assert.deepEqual(runs(), []);
    finish('2');
    assert.deepEqual([second.results, runs()], [[], ['linearizable']]);
    finish('2');
    assert.deepEqual([first.results, second.results], [['1', '2'].map(success), [success('2')]]);
    assert.deepEqual(runs(RETRY_MS), []);
  });

  it('follow only a write to what the last run has read', () => {
    established();
    watches.changed(['a\t1', 'c', 'e']);
    assert.deepEqual(runs(), []);
    for (const write of ['b', 'b\t1']) {
      watches.changed(['a', write]);
      assert.deepEqual(runs(), ['ordinary']);
      finish();
    }
  });

  it('are repeated for a write during a run only if that run has read its key', () => {
    running();
    watches.changed(['a\t1']);
    finish();
    assert.deepEqual(runs(), []);
    watches.changed();
    runs();
    watches.changed(['a']);
    watches.changed(['c', 'b\t1']);
    finish();
    assert.deepEqual(runs(), ['ordinary']);
  });

  it('are repeated after more writes than can be checked', () => {
    established();
    for (const [count, expected] of [
      [2000, []],
      [2001, ['ordinary']],
    ] as const) {
      watches.changed(['b']);
      runs();
      watches.changed(Array<string>(count).fill('a'));
      finish();
      assert.deepEqual(runs(), expected);
    }
  });

  it('are repeated for a change after the handler has begun, but not for one before', () => {
    running();
    watches.changed(['b']);
    watches.changed();
    run.began();
    finish();
    assert.deepEqual(runs(), []);
    watches.changed();
    runs();
    run.began();
    watches.changed();
    assert.deepEqual(runs(), []);
    finish();
    assert.deepEqual(runs(), ['ordinary']);
  });

  it('wait while the node is not current', () => {
    isCurrent = false;
    subscribe();
    assert.deepEqual([runs(3.5 * RETRY_MS), wakeUps], [[], 4]);
    subscribe();
    runs();
    isCurrent = true;
    assert.deepEqual(runs(RETRY_MS / 2), ['linearizable']);
    finish();
    wakeUps = 0;
    assert.deepEqual([runs(3 * RETRY_MS), wakeUps], [[], 0]);
  });

  it('are repeated after a pause if the node could not answer, and stay linearizable', () => {
    const { results } = subscribe();
    runs();
    watches.changed();
    run.answer({ kind: 'unavailable' });
    assert.deepEqual([runs(), results, runs(RETRY_MS)], [[], [], ['linearizable']]);
  });

  it('send nothing to a slow client, which receives a new result when it has caught up', () => {
    const client = running();
    client.behind = true;
    finish('2');
    watches.changed();
    wakeUps = 0;
    assert.deepEqual([runs(3 * RETRY_MS), wakeUps], [[], 4]);
    client.behind = false;
    assert.deepEqual(runs(RETRY_MS), ['ordinary']);
    finish('3');
    assert.deepEqual(client.results, ['1', '3'].map(success));
  });

  it('end with a failure', () => {
    const { results } = running();
    run.answer({ kind: 'answered', answer: invalid('no') });
    watches.changed();
    assert.deepEqual([results.at(-1), runs()], [invalid('no'), []]);
  });

  it('send nothing to a subscriber that has left, and end with the last one', () => {
    const clients = [subscribe(), subscribe()];
    for (const client of clients) {
      watches.changed();
      assert.equal(runs().length, 1);
      const other = subscribe('other');
      watches.drop(client as never);
      run.began();
      finish(`${clients.indexOf(client)}`);
      watches.drop(other as never);
    }
    subscribe('other');
    watches.changed(['b']);
    assert.deepEqual(
      [clients.map(({ results }) => results), runs()],
      [[[], [success('0')]], ['linearizable']],
    );
  });

  it('cause no further work if all subscribers leave during one', () => {
    for (const client of [running(), subscribe()]) watches.drop(client as never);
    wakeUps = 0;
    run.began();
    finish();
    assert.deepEqual([runs(RETRY_MS), wakeUps], [[], 0]);
  });

  it('all begin, even if there are more than fit into one turn', () => {
    for (let at = 0; at < 300; at++) subscribe(`${at}`);
    assert.deepEqual([runs().length, wakeUps], [300, 2]);
  });
});
