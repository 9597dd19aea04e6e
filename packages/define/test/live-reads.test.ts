import assert from 'node:assert/strict';
import fc from 'fast-check';
import { IntervalTree } from '../dist/ring/live/interval-tree.js';
import { ReadSet, cover, type KeyInterval } from '../dist/handlers/read-set.js';
import { PagedStore } from '../dist/storage/paged-store.js';

const key = fc.string({ unit: fc.constantFrom('a', 'b', 'c'), minLength: 1, maxLength: 3 });
const interval = fc.tuple(key, key);
const contains = (intervals: readonly KeyInterval[], wanted: string): boolean =>
  intervals.some(([from, to]) => from <= wanted && wanted < to);

describe('what a live query has read', () => {
  it('is found by a key as a linear search finds it, after any additions and deletions', () => {
    fc.assert(
      fc.property(fc.array(fc.tuple(interval, fc.boolean()), { size: 'medium' }), key, (steps, wanted) => {
        const tree = new IntervalTree<number>();
        const nodes = steps.map(([[from, to]], at) => tree.add(from, to, at));
        nodes.forEach((node, at) => steps[at]![1] && tree.delete(node));
        const found = new Set<number>();
        tree.stab(wanted, found);
        assert.deepEqual(
          found,
          new Set(steps.flatMap(([each, deleted], at) => (!deleted && contains([each], wanted) ? at : []))),
        );
      }),
    );
  });

  it('takes sorted keys without becoming a list', () => {
    const tree = new IntervalTree<number>();
    for (let n = 100_000; n < 150_000; n++) tree.add(`${n}`, `${n}\0`, n);
    const found = new Set<number>();
    tree.stab('100000', found);
    assert.deepEqual([...found], [100_000]);
  });

  it('covers every key whose change alters the result, also within a limit', () => {
    const scans = fc.array(fc.tuple(interval, fc.boolean(), fc.nat(3)));
    fc.assert(
      fc.property(
        fc.uniqueArray(key),
        scans,
        key,
        fc.integer({ min: 1, max: 5 }),
        (keys, ranges, changed, limit) => {
          const store = new PagedStore();
          store.apply(keys.map((each) => `${each}\t1`));
          const read = (reads: ReadSet): string[] =>
            ranges.flatMap(([[from, to], reverse, count]) =>
              Array.from({ length: count }, () => {
                const [found = ''] = reads.seek(from, to, reverse) ?? [];
                if (found !== '') [from, to] = reverse ? [from, found] : [`${found}\0`, to];
                return found;
              }),
            );
          const reads = new ReadSet(store);
          const before = read(reads);
          store.apply([keys.includes(changed) ? changed : `${changed}\t1`]);
          const covered = cover(reads.intervals, limit);
          assert.ok(covered.length <= limit);
          if (!contains(covered, changed)) assert.deepEqual(read(new ReadSet(store)), before);
        },
      ),
      { numRuns: 1000 },
    );
  });
});
