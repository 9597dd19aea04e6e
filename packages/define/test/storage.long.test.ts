import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { Prng } from '@coterie/testkit/simulation';
import fc from 'fast-check';
import { droppedField } from '../dist/definition/dropped-fields.js';
import { drain, flatten, unflatten } from '../dist/ring/state/snapshot.js';
import { decodeKey, encodeKey } from '../dist/storage/keys.js';
import { prefixEnd, writeLine, type Keyspace } from '../dist/storage/keyspace.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { StoredText } from '../dist/storage/memory/stored-text.js';
import { WriteSet } from '../dist/storage/write-set.js';
import { RealTimeLimit } from '../dist/handlers/time-limit/time-limit.js';
import { addTimer, deleteTimer, firstTimer } from '../dist/storage/timer-queue.js';
import { readState, writeState } from '../dist/wire/values.js';

const text = fc.string({
  unit: fc.constantFrom(...'ab\0\x01\t\n\x0b\x0c",\ud7ff\ud800\uffff😀'),
  maxLength: 4,
});
const order = <T>(a: T, b: T): number => (a < b ? -1 : Number(a > b));

describe('the keys of tables', () => {
  it('keep their order and value, through UTF-8 and in one line', () => {
    const key = fc.tuple(
      text,
      fc.oneof(fc.double({ noNaN: true }), fc.integer({ min: -3, max: 3 })).map((n) => n + 0),
    );
    fc.assert(
      fc.property(key, key, fc.boolean(), (a, b, sameText) => {
        if (sameText) b = [a[0], b[1]];
        assert.equal(order(encodeKey(a), encodeKey(b)), order(a[0], b[0]) || order(a[1], b[1]));
        assert.doesNotMatch(encodeKey(a), /[\t\n\uffff]/);
        assert.deepEqual(decodeKey(Buffer.from(encodeKey(a)).toString()), a);
      }),
      { seed: 1, numRuns: 2000 },
    );
  });

  it('have the format that stores have', () =>
    assert.deepEqual(['a\n', 1, [true, new Date(2)]].map(encodeKey), [
      'sa\x0b000a\x01',
      'nbff0\x01',
      '[b1\x01dc0\x01',
    ]));
});

describe('the store of tables', () => {
  function agrees(keyspace: Keyspace, model: Map<string, string>, from: string, to: string): void {
    const within = [...model].filter(([key]) => key >= from && key < to).sort(([a], [b]) => order(a, b));
    assert.deepEqual(
      [keyspace.get(from), keyspace.seek(from, to), keyspace.seek(from, to, true)],
      [model.get(from), within[0], within.at(-1)],
    );
  }

  for (const seed of [1, 2, 3])
    it(`behaves as a sorted map, and a copy from its disk continues exactly as it does, seed ${seed}`, () => {
      const random = new Prng(seed);
      const key = (): string => `k${random.below(seed * 300)}`;
      const [store, model, disk] = [new PagedStore(), new Map<string, string>(), new Map<string, string>()];
      let [copy, lead] = [new PagedStore(), 0];
      store.changed = (name, entry) => (
        lead++,
        entry === undefined ? disk.delete(name) : disk.set(name, entry.toString())
      );
      for (let round = 0; round < 600; round++) {
        const writes = new WriteSet(store);
        const range = [key(), key()] as const;
        for (let left = random.below(20); left >= 0; left--) {
          const name =
            random.below(4) === 0 ? (writes.seek(...range, random.below(2) === 0)?.[0] ?? key()) : key();
          const value =
            random.below(10) < (round % 300 < 200 ? 2 : 9)
              ? undefined
              : `${round}é`.repeat(random.below(100) === 0 ? 3000 : random.below(40));
          writes.set(name, value);
          if (value === undefined) model.delete(name);
          else model.set(name, value);
        }
        agrees(writes, model, ...range);
        copy.changed = () => lead--;
        for (const each of [store, copy]) each.apply(writes.lines());
        agrees(store, model, key(), key());
        assert.equal(lead, 0);
        if (round % 20 > 0) continue;
        assert.deepEqual(copy.entries().map(String), store.entries().map(String));
        assert.deepEqual(
          disk,
          new Map(Array.from(store.keyed(), ([name, entry]) => [name, entry.toString()])),
        );
        copy = new PagedStore();
        for (const name of [...disk.keys()].sort()) copy.load(new StoredText(disk.get(name)!));
        assert.deepEqual(new Map(copy.scan('k')), model);
      }
    });

  it('finds the first key of a prefix after each write, and while it loads the entries of another store', () => {
    const random = new Prng(1);
    const [store, copy, model] = [new PagedStore(), new PagedStore(), new Map<string, string>()];
    const check = (keyspace: Keyspace): void => {
      for (const prefix of 'abc') agrees(keyspace, model, prefix, prefixEnd(prefix));
    };
    for (let round = 0; round < 300; round++) {
      const key = 'abc'[random.below(3)]! + ['', '1', '2'][random.below(3)]!;
      const value = random.below(2) === 0 ? undefined : `${round}`;
      if (value === undefined) model.delete(key);
      else model.set(key, value);
      store.apply([writeLine(key, value)]);
      check(store);
    }
    for (const entry of store.entries()) {
      for (const prefix of 'abc') copy.get(prefix);
      copy.load(new StoredText(entry.toString()));
    }
    check(copy);
  });

  it('gives back the space of deleted rows', () => {
    const store = new PagedStore();
    const sizes = ['x'.repeat(400), undefined].map((value) => {
      for (let from = 0; from < 20_000; from += 100)
        store.apply(Array.from({ length: 100 }, (_, n) => writeLine(`k${from + n}`, value)));
      return store.entries().join('').length;
    });
    assert.ok(sizes[0]! > 8e6 && sizes[0]! < 17e6 && sizes[1]! < 400_000, sizes.join());
  });
});

describe('the timers of a defined engine', () => {
  it('come in the order of their times and numbers, also after cancelling and saving', () => {
    fc.assert(
      fc.property(fc.array(fc.tuple(fc.nat(20), fc.nat(3)), { size: 'large', maxLength: 400 }), (timers) => {
        const store = new PagedStore();
        let writes = new WriteSet(store);
        const all = timers.map(([due, kept], at) => ({
          due,
          kept,
          id: addTimer(writes, due, `c${at % 3}`, ''),
        }));
        for (const { id, kept } of all) if (kept > 0) deleteTimer(writes, id);
        if (all.length % 2 === 0) {
          store.apply(writes.lines());
          writes = new WriteSet(store);
        }
        for (const { id } of all.filter(({ kept }) => kept === 0).sort((a, b) => a.due - b.due)) {
          assert.equal(firstTimer(writes)?.id, id);
          deleteTimer(writes, id);
        }
        assert.equal(firstTimer(writes), undefined);
      }),
      { seed: 1, numRuns: 30 },
    );
  });
});

describe('the snapshot of a state', () => {
  it('is read by devalue, and reads what devalue writes, as earlier releases need', () => {
    const values = [
      text,
      fc.double(),
      fc.uint8Array(),
      fc.date({ noInvalidDate: true }),
      fc.constantFrom(undefined, null, true),
    ];
    const options = {
      withMap: true,
      withSet: true,
      withBigInt: true,
      withNullPrototype: true,
      withSparseArray: true,
    };
    fc.assert(
      fc.property(fc.anything({ key: text, values, ...options }), (value) => {
        const state = { value, again: value };
        const own = Buffer.from(drain(flatten(state))).toString();
        for (const read of [
          readState(own),
          drain(unflatten(own)),
          drain(unflatten(writeState(state))),
        ] as (typeof state)[]) {
          assert.deepEqual(read, state);
          assert.equal(read.value, read.again);
        }
      }),
      { seed: 1, numRuns: 500 },
    );
  });

  it('has any depth, and is read in slices', () => {
    type Link = { next?: Link };
    let list: Link = {};
    for (let n = 0; n < 50_000; n++) list = { next: list };
    const written = drain(flatten(list));
    assert.ok([...unflatten(written)].length > 10);
    let length = 0;
    for (list = drain(unflatten(written)); list.next !== undefined; list = list.next) length++;
    assert.equal(length, 50_000);
    const long = Array.from({ length: 25_000 }, (_, n) => n);
    assert.deepEqual(readState(drain(flatten(long))), long);
  });
});

describe('a field that a schema leaves out', () => {
  it('counts as dropped unless the schema has read it', () => {
    const check = (value: unknown) => (value as { first: string }[]).map(({ first }) => ({ name: first }));
    const found = (input: object[]) => droppedField(input, check(input), check);
    assert.equal(found([{ first: 'a', none: undefined }]), undefined);
    assert.equal(found([{ first: 'a' }, { first: 'b', pets: 2 }]), '/1/pets');
  });
});

describe('the time limit of transactions', () => {
  it('blames a job that computes, and not one whose process was paused', () => {
    const limit = new RealTimeLimit(100);
    assert.equal(
      limit.run(() => (limit.begin('paused'), Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0))),
      false,
    );
    assert.equal(
      limit.run(() => limit.begin('paused')),
      true,
    );
    assert.throws(() => {
      for (;;) limit.run(() => (limit.begin('busy'), /(a+)+$/.test(`${'a'.repeat(60)}b`)));
    }, /stopped after 100 ms/);
  });

  it('runs a job that blocks at most three times', () => {
    const limit = new RealTimeLimit(50);
    const never = new Int32Array(new SharedArrayBuffer(4));
    let runs = 0;
    assert.throws(() => {
      while (runs < 10) limit.run(() => (limit.begin('blocked'), runs++, Atomics.wait(never, 0, 0)));
    }, /stopped after 50 ms/);
    assert.ok(runs <= 3, `${runs} runs`);
  });

  it('does not charge a job for other threads, such as those of the garbage collector', async () => {
    const busy = new Worker('for (;;);', { eval: true, execArgv: [] });
    try {
      await once(busy, 'online');
      const limit = new RealTimeLimit(100);
      const never = new Int32Array(new SharedArrayBuffer(4));
      for (let attempt = 0; attempt < 2; attempt++)
        assert.ok(!limit.run(() => (limit.begin('paused'), Atomics.wait(never, 0, 0))));
    } finally {
      await busy.terminate();
    }
  });
});
