import assert from 'node:assert/strict';
import { Publication } from '../dist/ring/reads/feed.js';
import type { PagedStore } from '../dist/storage/paged-store.js';
import { Control, Reader } from '../dist/workers/queries/control.js';
import { interleavings, type SharedMemory } from './interleavings.js';

const BASE_TIME = 1e12;
const HOUR_MS = 3_600_000;

/** Makes a `Control` use simulated memory, in which each access is a step. */
function over(control: Control, memory: SharedMemory): Control {
  const keys = memory.array<string>('keys');
  return Object.assign(control, {
    words: memory.array('words', { atomic: true }),
    fields: memory.array('fields'),
    keys: {
      write: (text: string, at: number) => ((keys[at] = text), 2 * text.length),
      toString: (_: string, at: number) => keys[at],
    },
  });
}

/** The node publishes versions 1, 2 and so on, each with a time and keys of its own. 0 stands for a withdrawal. */
function node(versions: readonly number[]) {
  return (memory: SharedMemory): void => {
    const references = memory.array<number>('references', { atomic: true });
    const counts = new Map<number, number>();
    const count = (root: number, change: number): void => {
      counts.set(root, (counts.get(root) ?? 0) + change);
      references[root] = counts.get(root)!;
    };
    const share = (hold: { root: number }) => (count(hold.root, 1), hold);
    const release = ({ root }: { root: number }): void => count(root, -1);
    const publication = new Publication(
      { versions: { share, release } } as unknown as PagedStore,
      () => 2500,
    );
    over(publication.control, memory);
    for (const root of versions) {
      const published = { root, now: BASE_TIME + root * HOUR_MS, unsafeKeys: `r${root}\n` };
      // The safe version has a reference of its own while it is published.
      count(root, 1);
      if (root === 0) publication.end();
      else publication.set(published, { root, version: root });
      count(root, -1);
    }
  };
}

function reader(reads: number, control = (memory: SharedMemory) => over(new Control(), memory)) {
  return (memory: SharedMemory): void => {
    const own = control(memory);
    for (let read = 0; read < reads; read++) {
      const published = own.pin(Reader.inline);
      if (published !== undefined) {
        const { root, now, unsafeKeys } = published;
        assert.ok(Math.abs(now - BASE_TIME - root * HOUR_MS) < 2, `version ${root} has the time ${now}`);
        assert.equal(unsafeKeys, `r${root}\n`);
        assert.ok(
          memory.array<number>('references', { atomic: true })[root]! > 0,
          `version ${root} was freed`,
        );
      }
      own.unpin(Reader.inline);
    }
  };
}

describe('the shared words of a node and its program', () => {
  beforeEach(() => {
    const { load, store } = Atomics;
    const { uptime } = process;
    restore = () => (Object.assign(Atomics, { load, store }), Object.assign(process, { uptime }));
    Object.assign(process, { uptime: () => 1 });
    Object.assign(Atomics, {
      load: (array: number[], index: number) => array[index],
      store: (array: number[], index: number, value: number) => (array[index] = value),
    });
  });
  let restore: () => unknown;
  afterEach(() => void restore());

  it('give a reader one whole version, wherever either thread stalls, and without a data race', () => {
    for (const versions of [
      [1, 2, 3],
      [1, 0, 2],
    ])
      assert.ok(interleavings([node(versions), reader(1)]) > 500);
  });

  it('would not without the second look of the reader, which this search finds', () => {
    const hasty = (memory: SharedMemory): Control => {
      const words = memory.array<number>('words', { atomic: true });
      const control = over(new Control(), memory);
      const read = Reflect.get(control, 'read') as (slot: number) => unknown;
      const pin = (): unknown =>
        (words[Reader.inline] = words[0]!) === 0 ? undefined : read.call(control, slot());
      const slot = (): number => words[Reader.inline]!;
      return Object.assign(control, { pin });
    };
    assert.throws(() => interleavings([node([1, 2, 3]), reader(1, hasty)]), /was freed|data race/);
  });
});
