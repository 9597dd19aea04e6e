import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readFileSync, readdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { FileStorage } from '@coterie/platform';
import { describeWith, root, until } from '@coterie/test-support';
import { LevelStore } from '../../dist/level-store.js';
import { commit, life, storeIn, temporaryFolders } from '../folder.js';

describe('a store in LevelDB', function () {
  this.timeout(60_000);
  const newFolder = temporaryFolders();

  it('has its records in its next life, in the order of their keys', async () => {
    const folder = newFolder();
    await life(
      folder,
      { b: '1', a: '2', gone: '3', '': 'no key' },
      { gone: undefined, b: '', '\ud800': 'x' },
    );
    await life(folder, { '\ud801': 'y', never: undefined });
    assert.deepEqual(await life(folder), {
      records: Object.entries({ '': 'no key', a: '2', b: '', '\ud800': 'x', '\ud801': 'y' }),
      damage: undefined,
    });
  });

  it('refuses records that would not fit into the memory, and keeps them', async () => {
    const folder = newFolder();
    await life(folder, { a: 'x'.repeat(2000) });
    const [storage, log] = [new FileStorage(folder), { warn: () => undefined }];
    const store = new LevelStore({ folder, name: 'rows', storage, log, maxBytes: 1000 });
    await assert.rejects(store.load(), { code: 'COTERIE_E_STATE_TOO_LARGE' });
    await store.close();
    assert.deepEqual(await life(folder), { records: [['a', 'x'.repeat(2000)]], damage: undefined });
  });

  it('neither makes a file nor loads LevelDB before its first commit', () => {
    const folder = newFolder();
    const script = `
      import { commit, storeIn } from '${new URL('../folder.js', import.meta.url).href}';
      import { readdirSync } from 'node:fs';
      const loaded = () => process.report.getReport().sharedObjects.some((path) => path.includes('classic-level'));
      const store = storeIn(process.argv[1]);
      await store.load();
      console.log(loaded(), readdirSync(process.argv[1]).length);
      await commit(store, { a: '1' });
      console.log(loaded());
      await store.close();`;
    const args = ['--input-type=module', '--eval', script, folder];
    assert.equal(execFileSync(process.execPath, args, { encoding: 'utf8' }), 'false 0\ntrue\n');
  });

  it('returns all records or reports damage, whichever byte of its files is wrong or missing', async () => {
    const original = newFolder();
    const rows = (life: number) =>
      Array.from({ length: 8 }, (_, n) => ({ [`k${n + life}`]: `${life}.${n}` }));
    // LevelDB moves the log of one life into a table at the next start.
    await life(original, ...rows(0));
    await life(original, ...rows(3), { k1: undefined });
    const copy = (): string => {
      const folder = newFolder();
      cpSync(original, folder, { recursive: true });
      return folder;
    };
    const { records } = await life(copy());
    const reported = new Set<string>();
    for (const name of readdirSync(join(original, 'rows.store')).filter((name) => !name.startsWith('LO'))) {
      const bytes = readFileSync(join(original, 'rows.store', name));
      const flipped = (at: number) => bytes.map((byte, i) => (i === at ? byte ^ 0x10 : byte));
      const places = [0, 0.2, 0.4, 0.6, 0.8, 0.99].map((part) => Math.floor(part * bytes.length));
      const injuries = [
        rmSync,
        (path: string) => truncateSync(path, bytes.length >> 1),
        ...places.map((at) => (path: string) => writeFileSync(path, flipped(at))),
      ];
      for (const injure of injuries) {
        const folder = copy();
        injure(join(folder, 'rows.store', name));
        const found = await life(folder);
        assert.deepEqual(found.records, found.damage === undefined ? records : [], name);
        if (found.damage !== undefined) reported.add(name.replace(/[-\d.]/g, ''));
      }
    }
    assert.deepEqual([...reported].sort(), ['CURRENT', 'MANIFEST', 'ldb', 'log']);
  });

  it('reports a table on which LevelDB would abort the process', async () => {
    const folder = newFolder();
    await life(folder, { a: '1' });
    await life(folder, { b: '2' });
    const name = readdirSync(join(folder, 'rows.store')).find((name) => name.endsWith('.ldb'))!;
    const bytes = readFileSync(join(folder, 'rows.store', name));
    // The second byte of a block is the length of its first key, which LevelDB asserts to be 8 or more.
    writeFileSync(join(folder, 'rows.store', name), bytes.fill(1, 1, 2));
    assert.match((await life(folder)).damage!, /LevelDB crashes/);
  });

  it('reports that its folder was deleted', async () => {
    const folder = newFolder();
    await life(folder, { a: '1' });
    rmSync(join(folder, 'rows.store'), { recursive: true });
    assert.match((await life(folder)).damage!, /rows\.store: it is missing/);
  });

  it('stays damaged until a commit replaces its files, and keeps them', async () => {
    const folder = newFolder();
    await life(folder, { a: '1' }, { b: '2' });
    writeFileSync(join(folder, 'rows.store/CURRENT'), 'nonsense');
    assert.ok((await life(folder)).damage);
    assert.ok((await life(folder, { c: '3' })).damage);
    assert.deepEqual(await life(folder), { records: [['c', '3']], damage: undefined });
    assert.ok(existsSync(join(folder, 'rows.store.damaged/CURRENT')));
  });

  it('waits for another user of its folder, and does not take that for damage', async () => {
    const folder = newFolder();
    const first = storeIn(folder);
    await first.load();
    await commit(first, { a: '1' });
    await assert.rejects(storeIn(folder, [], 0).load(), { code: 'COTERIE_E_STATE_READ' });
    const warnings: string[] = [];
    const second = storeIn(folder, warnings);
    const loading = second.load();
    await until(() => warnings.length > 0);
    await first.close();
    assert.equal((await loading).records.length, 1);
    await second.close();
  });

  describeWith([root], 'on a full disk', () => {
    it('fails its commits, and loses nothing once there is space again', async () => {
      const folder = newFolder();
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', folder]);
      try {
        const store = storeIn(folder);
        await store.load();
        await commit(store, { a: '1' });
        assert.throws(() => writeFileSync(join(folder, 'ballast'), Buffer.alloc(2 ** 20)), /ENOSPC/);
        const long = 'x'.repeat(50_000);
        for (let n = 0; n < 2; n++)
          await assert.rejects(commit(store, { b: long }), { code: 'COTERIE_E_STATE_WRITE' });
        rmSync(join(folder, 'ballast'));
        await commit(store, { b: long, c: '3' });
        await store.close();
        assert.deepEqual((await life(folder)).records, Object.entries({ a: '1', b: long, c: '3' }));
      } finally {
        execFileSync('umount', ['--lazy', folder]);
      }
    });
  });
});
