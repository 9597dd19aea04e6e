/* Runs random commands on a table and on a Map. */
import assert from 'node:assert/strict';
import { table } from '@coterie/sdk/define';
import { Prng } from '@coterie/testkit';
import { PagedStore } from '../dist/storage/paged-store.js';
import { database } from './one-table.js';

interface Row {
  count: number;
  list: number[];
  inner: { list: number[] };
}

interface Rows {
  get(key: string): Row | undefined;
  set(key: string, row: Row): unknown;
  delete(key: string): unknown;
  [Symbol.iterator](): Iterator<[unknown, Row]>;
}

const KEYS = ['a', 'b', 'c'];
const PROGRAMS = 1500;
const newRow = (): Row => ({ count: 0, list: [], inner: { list: [] } });
const sorted = (rows: Rows): [unknown, Row][] =>
  [...rows].sort(([a], [b]) => String(a).localeCompare(String(b)));

/** A table and a Map that both contain the rows a and b. */
function stores(store: PagedStore) {
  const run = database<Row>(store, table({ indexes: ['count'] }));
  run((rows) => (rows.clear(), rows.set('a', newRow()).set('b', newRow())));
  return { run, map: new Map(['a', 'b'].map((key) => [key, newRow()])) };
}

/** Uses each object only for one row at a time. Returns everything that it has observed. */
function unshared(seed: number, rows: Rows, countOf: (count: number) => number): string[] {
  const random = new Prng(seed);
  const seen: unknown[] = [];
  const held = new Map<string, { rows: Row[]; lists: number[][] }>(
    KEYS.map((key) => [key, { rows: [], lists: [] }]),
  );
  for (let step = 0; step < 14; step++) {
    const key = random.pick(KEYS);
    const mine = held.get(key)!;
    const hold = (row: Row): Row => (mine.rows.push(row), mine.lists.push(row.list, row.inner.list), row);
    const create = (): Row => {
      const row = hold(newRow());
      rows.set(key, row);
      return row;
    };
    const get = (): Row => hold(rows.get(key) ?? create());
    const earlier = (): Row => (mine.rows.length > 0 ? random.pick(mine.rows) : get());
    const note = (value: unknown): unknown => seen.push(JSON.stringify(value));
    random.pick<() => unknown>([
      create,
      () => note(get()),
      () => note(++get().count),
      () => note(++earlier().count),
      () => note(earlier()),
      () => note((get(), random.pick(mine.lists))),
      () => note(get().list === random.pick(mine.lists)),
      () => note(earlier() === rows.get(key)),
      () => note(get().list.push(step)),
      () => note(earlier().inner.list.push(step)),
      () => note((get(), random.pick(mine.lists).push(step))),
      () => rows.set(key, earlier()),
      () => rows.set(key, hold({ ...earlier() })),
      () => rows.set(key, hold(Object.assign(get(), { list: [step] }))),
      () => rows.delete(key),
      () => note(sorted(rows).map(([, row]) => (row.count++, row))),
      () => note(countOf(random.below(3))),
      () => {
        const to = random.pick(KEYS.filter((other) => other !== key));
        const row = get();
        rows.delete(key);
        rows.set(to, row);
        held.set(to, mine).set(key, { rows: [], lists: [] });
      },
    ])();
  }
  return seen as string[];
}

/** Shares objects between rows and with a template. Returns the numbers that it has added to each remaining row. */
function sharing(seed: number, rows: Rows, template: () => Row): Map<string, number[]> {
  const random = new Prng(seed);
  const added = new Map(KEYS.map((key) => [key, [] as number[]]));
  for (let step = 0; step < 8; step++) {
    const key = random.pick(KEYS);
    const set = (row: Row): unknown => (rows.set(key, row), added.set(key, []));
    const get = (of = key): Row => rows.get(of) ?? (rows.set(of, { ...template() }), rows.get(of)!);
    const add = (row: Row): Row => (row.list.push(step), added.get(key)!.push(step), row);
    random.pick<() => unknown>([
      () => set(template()),
      () => set({ ...template() }),
      () => set(get(random.pick(KEYS))),
      () => set({ ...get(random.pick(KEYS)) }),
      () => set(Object.assign(get(), { list: get(random.pick(KEYS)).list })),
      () => add(get()),
      () => add(get()),
      () => rows.set(key, add(get())),
    ])();
  }
  return added;
}

describe('A random command', () => {
  it('gives the result of a Map if it shares nothing between rows', () => {
    const store = new PagedStore();
    for (let seed = 1; seed <= PROGRAMS; seed++) {
      const { run, map } = stores(store);
      const expected = unshared(
        seed,
        map,
        (count) => [...map.values()].filter((row) => row.count === count).length,
      );
      const actual = run((rows) => unshared(seed, rows, (count) => [...rows.by('count').all(count)].length));
      assert.deepEqual([seed, actual, run(sorted)], [seed, expected, sorted(map)]);
    }
  });

  it('saves each change that a Map keeps or asks for a copy, and changes no template, if it shares objects', () => {
    const store = new PagedStore();
    let refused = 0;
    for (let seed = 1; seed <= PROGRAMS; seed++) {
      const { run, map } = stores(store);
      sharing(seed, map, newRow);
      const template = newRow();
      let added = new Map<string, number[]>();
      try {
        added = run((rows) => sharing(seed, rows, () => template));
      } catch (error) {
        assert.match(String(error), /pass a copy/, `seed ${seed}`);
        refused++;
      }
      const saved = new Map(run(sorted));
      for (const [key, numbers] of added)
        for (const number of numbers.filter((each) => map.get(key)!.list.includes(each)))
          assert.ok(saved.get(key)!.list.includes(number), `seed ${seed}`);
      assert.deepEqual([seed, template], [seed, newRow()]);
    }
    assert.ok(refused > 0 && refused < PROGRAMS / 2, `${refused} commands were refused`);
  });
});
