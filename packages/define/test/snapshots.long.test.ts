import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Watches } from '../dist/ring/live/watches.js';
import type { Ports } from '../dist/ring/ports.js';
import type { Watcher } from '../dist/ring/queries.js';
import { Allocator } from '../dist/storage/memory/allocator.js';
import { Arena, contentOffset } from '../dist/storage/memory/arena.js';
import { writeLine, type Cursor, type Pair } from '../dist/storage/keyspace.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { Snapshot } from '../dist/storage/snapshot.js';
import { StoredText } from '../dist/storage/memory/stored-text.js';
import type { Hold } from '../dist/storage/memory/versions.js';
import type { Client } from '@coterie/sdk';
import { Prng } from '@coterie/testkit/simulation';

function drained(cursor: Cursor): Pair[] {
  const pairs: Pair[] = [];
  for (let pair; (pair = cursor.next()) !== undefined;) pairs.push(pair);
  return pairs;
}

describe('the allocator of an arena', () => {
  it('gives no byte to two blocks, and reuses freed ones for other sizes', () => {
    const random = new Prng(1);
    const arena = new Arena();
    const allocator = new Allocator(arena);
    const blocks: { readonly address: number; readonly bytes: Buffer; readonly mark: number }[] = [];
    const free = (at: number): void => {
      const { address, bytes, mark } = blocks.splice(at, 1)[0]!;
      assert.deepEqual(bytes, Buffer.alloc(bytes.length, mark));
      allocator.free(address);
    };
    for (const largest of [40, 700, 9000, 300, 5000])
      for (let step = 0; step < 3000; step++) {
        while (allocator.usedBytes > 200_000) free(random.below(blocks.length));
        const size = random.below(largest);
        const address = allocator.allocate(size);
        const bytes = arena
          .chunkOf(address)
          .bytes.subarray(contentOffset(address), contentOffset(address) + size);
        blocks.push({ address, bytes: bytes.fill(step), mark: step });
      }
    while (blocks.length > 0) free(0);
    assert.equal(allocator.usedBytes, 0);
    assert.ok(arena.chunks.reduce((sum, { bytes }) => sum + bytes.length, 0) < 500_000);
  });
});

describe('a snapshot of a store', () => {
  for (const seed of [1, 2])
    it(`stays as it was while it is held, whichever others are released, seed ${seed}`, () => {
      const random = new Prng(seed);
      // The order of these differs between UTF-8 and UTF-16.
      const key = (): string => `k${random.below(1500)}${['', '\x01', 'é', '\ue000', '😀'][random.below(5)]}`;
      const [store, model] = [new PagedStore(), new Map<string, string>()];
      const held: { readonly hold: Hold; readonly pairs: Pair[] }[] = [];
      for (let round = 0; round < 400; round++) {
        const writes = Array.from({ length: 1 + random.below(40) }, () => {
          const name = round >= 300 ? (store.seek(key(), 'l')?.[0] ?? key()) : key();
          const value =
            round >= 300 || random.below(5) === 0 ? undefined : `${round}€`.repeat(random.below(120));
          if (value === undefined) model.delete(name);
          else model.set(name, value);
          return writeLine(name, value);
        });
        store.apply(writes);
        if (random.below(8) === 0)
          held.push({ hold: store.hold(), pairs: [...model].sort(([a], [b]) => (a < b ? -1 : 1)) });
        if (held.length < 6) continue;
        const { hold, pairs } = held.splice(random.below(held.length), 1)[0]!;
        const snapshot = new Snapshot(store.versions.arena, hold.root);
        const [from, to] = [key(), key()].sort() as [string, string];
        const within = pairs.filter(([name]) => name >= from && name < to);
        assert.deepEqual(drained(snapshot.cursor('', 'l')), pairs);
        assert.deepEqual(drained(snapshot.cursor(from, to)), within);
        assert.deepEqual(drained(snapshot.cursor(from, to, true)), within.toReversed());
        assert.deepEqual(
          [snapshot.seek(from, to), snapshot.seek(from, to, true)],
          [within[0], within.at(-1)],
        );
        for (const [name, value] of within.slice(0, 50)) assert.equal(snapshot.get(name), value);
        store.versions.release(hold);
      }
    });

  it('costs at most one state, however many writes follow, and nothing after its release', () => {
    const [store, twin] = [new PagedStore(), new PagedStore()];
    const overwrite = (round: number): void => {
      for (let from = 0; from < 2000; from += 50)
        for (const each of [store, twin])
          each.apply(Array.from({ length: 50 }, (_, n) => writeLine(`k${from + n}`, `${round}`.padEnd(100))));
    };
    overwrite(0);
    const [hold, state] = [store.hold(), store.versions.usedBytes];
    for (let round = 1; round < 15; round++) overwrite(round);
    const kept = store.versions.usedBytes - twin.versions.usedBytes;
    assert.ok(kept > state / 2 && kept <= state, `${kept} of ${state} bytes`);
    store.versions.release(hold);
    assert.equal(store.versions.usedBytes, twin.versions.usedBytes);
  });
});

describe('the entries of a store', () => {
  it('stay the same for a transfer or a backup, while the store reuses their memory', () => {
    const store = new PagedStore();
    const overwrite = (round: number): void =>
      store.apply(Array.from({ length: 500 }, (_, n) => writeLine(`k${n}`, `${round}é`.padEnd(400))));
    overwrite(0);
    const entries = store.entries();
    const texts = entries.map(String);
    for (let round = 1; round < 10; round++) overwrite(round);
    assert.deepEqual(entries.map(String), texts);
    const committed: StoredText[] = [];
    store.changed = (_, entry) => void (entry && committed.push(entry));
    overwrite(10);
    committed[1]!.release();
    for (let round = 11; round < 20; round++) overwrite(round);
    assert.match(String(committed[0]), /\t10é/);
    assert.throws(() => String(committed[1]), /after its release/);
  });

  it('need no second copy when a transfer brings them again, and are freed if it does not', () => {
    const [store, other] = [new PagedStore(), new PagedStore()];
    for (const each of [store, other])
      each.apply(Array.from({ length: 500 }, (_, n) => writeLine(`k${n}`, 'old'.padEnd(400))));
    const [own, hold, used] = [store.entries(), store.hold(), store.versions.usedBytes];
    other.apply([writeLine('k7', 'new'.padEnd(5000))]);
    const next = store.successor();
    for (const text of other.entries().map(String))
      next.load(own.find((entry) => String(entry) === text) ?? new StoredText(text));
    assert.ok(next.versions.usedBytes < used + 20_000);
    for (const each of [next, other]) each.apply([writeLine('k8', undefined)]);
    assert.deepEqual([...next.scan('k')], [...other.scan('k')]);
    assert.equal(new Snapshot(store.versions.arena, hold.root).get('k7'), 'old'.padEnd(400));
    store.versions.release(hold);
    assert.ok(Math.abs(next.versions.usedBytes - other.versions.usedBytes) < 1000);
  });

  it('are refused if a reader could not find the end of a line, or a page for a key', () => {
    for (const text of ['\x031 \nk\tno end', '\x03\nk\tv\n', '\x041\nk\tv'])
      assert.throws(() => new PagedStore().load(new StoredText(text)), /malformed/);
  });
});

describe('a live query that runs in another thread', () => {
  function running(): { watches: Watches; asked: Watcher[]; pass(): void } {
    const due = new Set<() => void>();
    const timer = (expire: () => void): object => ({ start: () => due.add(expire) });
    const pass = (): void => due.forEach((expire) => (due.delete(expire), expire()));
    const asked: Watcher[] = [];
    const watches = new Watches({ Timers: { timer } } as unknown as Ports, {
      isCurrent: () => true,
      isAdmission: () => false,
      ask: (_line, _linearizable, watcher) => asked.push(watcher),
    });
    watches.set({ dispatch: () => true } as unknown as Client, { kind: 'begin', watch: 1, call: 'j["q"]' });
    pass();
    return { watches, asked, pass };
  }

  it('does not keep all writes of a long run in memory, and then runs again', async () => {
    const { watches, asked, pass } = running();
    asked[0]!.began();
    const early = new WeakRef(['x']);
    watches.changed(early.deref());
    for (let count = 0; count < 3000; count++) watches.changed(['y']);
    await setImmediate();
    setFlagsFromString('--expose-gc');
    (runInNewContext('gc') as () => void)();
    assert.equal(early.deref(), undefined);
    asked[0]!.read([['a', 'c']]);
    asked[0]!.answer({ kind: 'answered', answer: '=j1' });
    pass();
    assert.equal(asked.length, 2);
  });

  for (const [write, runs] of [
    ['b\t2', 2],
    ['b', 2],
    ['c\t2', 1],
  ] as const)
    it(`runs ${runs} times if ${JSON.stringify(write)} becomes safe while it reads from a to c`, () => {
      const { watches, asked, pass } = running();
      watches.changed(['a\tseen by the run']);
      asked[0]!.began();
      watches.changed([write]);
      asked[0]!.read([['a', 'c']]);
      asked[0]!.answer({ kind: 'answered', answer: '=j1' });
      pass();
      assert.equal(asked.length, runs);
    });
});
