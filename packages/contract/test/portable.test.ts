import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import {
  AsyncQueue,
  fromTypedJson,
  LatestValue,
  oneLine,
  printable,
  toTypedJson,
  unlessAborted,
  withTypes,
} from '@coterie/contract/portable';

const DONE = { done: true, value: undefined };

async function drained<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

describe('AsyncQueue', () => {
  it('serves the readers that wait in their order', async () => {
    const queue = new AsyncQueue<number>();
    const reads = [queue.next(), queue.next()];
    for (const item of [1, 2, 3]) queue.push(item);
    reads.push(queue.next());
    assert.deepEqual(
      (await Promise.all(reads)).map(({ value }) => value),
      [1, 2, 3],
    );
  });

  it('yields what waits before the reason of its end, and throws that once', async () => {
    const queue = new AsyncQueue<number>();
    queue.push(1);
    queue.end(new Error('lost'));
    queue.push(2);
    assert.deepEqual(await queue.next(), { done: false, value: 1 });
    await assert.rejects(queue.next(), /lost/);
    assert.deepEqual(await queue.next(), DONE);
  });

  it('drops the oldest items on request', async () => {
    const queue = new AsyncQueue<number>();
    for (const item of [1, 2, 3]) queue.push(item, 2);
    queue.end();
    assert.deepEqual(await drained(queue), [2, 3]);
  });

  it('ends a pending read when its loop is left, and tells its owner once', async () => {
    let ends = 0;
    const queue = new AsyncQueue<number>(() => ends++);
    const pending = queue.next();
    await queue.return();
    queue.end(new Error('late'));
    assert.deepEqual([await pending, await queue.next(), ends], [DONE, DONE, 1]);
  });
});

describe('LatestValue', () => {
  it('reads only the last of the values that came together', async () => {
    const latest = new LatestValue<string>();
    const pending = latest.next();
    latest.set('a', () => assert.fail('a skipped value is read'));
    latest.set('b', () => 'b');
    assert.equal((await pending).value, 'b');
  });

  it('skips a change that was undone before it was read', async () => {
    const latest = new LatestValue<string>();
    const set = (value: string): void => latest.set(value, () => value);
    set('a');
    await latest.next();
    const pending = latest.next();
    set('b');
    set('a');
    await new Promise(setImmediate);
    set('c');
    assert.equal((await pending).value, 'c');
  });

  it('drops an unread value at its end', async () => {
    const latest = new LatestValue<string>();
    latest.set('a', () => 'a');
    latest.end(new Error('lost'));
    await assert.rejects(latest.next(), /lost/);
    assert.deepEqual(await latest.next(), DONE);
  });
});

describe('typed JSON', () => {
  const value = [new Date(5), new Date(NaN), 2 ** 60, '\u009b', Buffer.of(255)];

  it('has two notations', () => {
    const bytes = '{"$":"Buffer","v":"/w=="}';
    assert.equal(
      toTypedJson(value),
      `[{"$":"Date","v":"5"},{"$":"Date","v":"NaN"},1152921504606847000,"\u009b",${bytes}]`,
    );
    assert.equal(
      toTypedJson(value, { readable: true }),
      `[{"$":"Date","v":"1970-01-01T00:00:00.005Z"},{"$":"Date","v":"NaN"},{"$":"number","v":"1152921504606847000"},"\\u009b",${bytes}]`,
    );
  });

  it('is read in both', () => {
    for (const readable of [false, true]) {
      const json = toTypedJson(value, { readable });
      for (const read of [fromTypedJson(json), withTypes(JSON.parse(json))])
        assert.equal(toTypedJson(read), toTypedJson(value));
    }
  });

  it('refuses what would be read as something else', () => {
    for (const [$, v] of [
      ['Date', '2030-02-30'],
      ['Date', '2030-01-31T12:00'],
      ['Buffer', 'AAAAA'],
      ['Uint8Array', 'A?AA'],
    ])
      assert.throws(() => fromTypedJson(JSON.stringify({ $, v })), /is no typed value/, v);
  });

  it('reads a day that exists in any year, and a time only with its zone', () => {
    const read = (v: string): unknown => fromTypedJson(JSON.stringify({ $: 'Date', v }));
    for (const v of ['2028-02-29', '+002030-01-31 23:30:01.25-0100', '2030-01-31T00:00+01:00'])
      assert.deepEqual(read(v), new Date(v));
    assert.deepEqual(read('-86400000'), new Date(-86_400_000));
    for (const v of ['2030-02-29', '2030-01-31T25:00Z', '5a', 'a5', 'on 2030-01-31', '2030-01-31 GMT'])
      assert.throws(() => read(v), /is no typed value/, v);
  });

  it('refuses the mistakes of people only in what they write', () => {
    for (const json of ['{"$":"Date","v":"0","zone":"CET"}', '{"__proto__":{"a":1}}']) {
      assert.throws(() => withTypes(JSON.parse(json)), TypeError);
      assert.equal((fromTypedJson(json) as { a?: number }).a, undefined);
    }
  });
});

describe('untrusted text', () => {
  it('is escaped for a terminal and for a log', () => {
    assert.equal(printable('é\n\x1b\u009b\u202e'), 'é\\x0a\\x1b\\x9b\\u202e');
    assert.equal(oneLine('é\n\x1b\u009b\u202e'), 'é\\n\\x1b\\x9b\\u202e');
  });
});

describe('unlessAborted', () => {
  it('rejects all who wait with the reason, through one listener', async () => {
    const controller = new AbortController();
    const waits = Array.from({ length: 20 }, () => unlessAborted(new Promise(() => {}), controller.signal));
    assert.equal(getEventListeners(controller.signal, 'abort').length, 1);
    controller.abort(new Error('stop'));
    waits.push(unlessAborted(Promise.resolve(), controller.signal));
    await Promise.all(waits.map((wait) => assert.rejects(wait, /stop/)));
  });

  it('leaves no listener behind', async () => {
    const { signal } = new AbortController();
    assert.equal(await unlessAborted(Promise.resolve(1), signal), 1);
    assert.deepEqual(getEventListeners(signal, 'abort'), []);
  });
});
