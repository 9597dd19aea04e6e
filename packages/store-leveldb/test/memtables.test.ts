import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { FileStorage } from '@coterie/platform';
import { LevelStore } from '../dist/level-store.js';
import { LOG } from '../dist/level-files.js';
import { Memtables } from '../dist/memtables.js';
import { commit, temporaryFolders } from './folder.js';

const MIB = 1024 * 1024;
const GIB = 1024 * MIB;

describe('the memtables of a node', () => {
  const newFolder = temporaryFolders();

  it('are large for one store in each 2 GiB of memory, and stay so for that store', () => {
    const sizes = (processBytes: number): number[] => {
      const memtables = new Memtables(processBytes);
      return ['a', 'a', 'b', 'c', 'a'].map((store) => memtables.bytesFor(store) / MIB);
    };
    assert.deepEqual([2 * GIB - 1, 2 * GIB, 4 * GIB].map(sizes), [
      [4, 4, 4, 4, 4],
      [16, 16, 4, 4, 16],
      [16, 16, 16, 4, 16],
    ]);
  });

  for (const [gib, isFull] of [
    [1, true],
    [2, false],
  ] as const)
    it(`are ${isFull ? '' : 'not '}full after 5 MiB on a node with ${gib} GiB`, async () => {
      const folder = newFolder();
      const options = { folder, name: 'rows', storage: new FileStorage(folder), log: { warn: assert.fail } };
      const store = new LevelStore({ ...options, memtables: new Memtables(gib * GIB) });
      const logs = (): string[] => readdirSync(join(folder, 'rows.store')).filter((name) => LOG.test(name));
      await store.load();
      await commit(store, { a: 'x'.repeat(5 * MIB) });
      const [first] = logs();
      // A write that finds the memtable full begins a new log.
      await commit(store, { b: '' });
      await store.close();
      assert.equal(
        logs().some((name) => name !== first),
        isFull,
      );
    });
});
