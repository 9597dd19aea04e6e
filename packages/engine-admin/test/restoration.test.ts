import assert from 'node:assert/strict';
import fs, { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { mock } from 'node:test';
import { Restoration } from '../dist/cli/cluster/restoration.js';

/** The hard state of an engine that has never been written to, as a node stores it. */
const UNUSED = Buffer.from(
  'Dhz0ZgvyDzFtGUHwxWsnzgEAAAAAAAAAAQAAAAAAAAABAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA' +
    'AAAAAAAAAAEAAAAAAAAAAQAAAAEAAAAAAAAAAAAAAAEAAAABAAAAAQAAAAAAAAABAAAAAAAAAAAAAAAAAAAA',
  'base64',
);

describe('restoring a backup into a running cluster', () => {
  let root: string;
  let folder: string;
  let restoration: Restoration;

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'coterie-restoration-'));
    folder = join(root, 'state');
    for (const name of ['bin', 'state/restore.new/shop.store'])
      mkdirSync(join(root, name), { recursive: true });
    restoration = new Restoration(folder, 1);
  });

  afterEach(() => {
    mock.restoreAll();
    syncBuiltinESMExports();
    rmSync(root, { recursive: true });
  });

  /** Unpacks the file `monday` with this script in the place of the command `coterie`. */
  function unpack(script: string): Promise<void> {
    writeFileSync(join(root, 'bin/coterie.js'), script);
    return restoration.unpack(['monday'], root);
  }
  const printing = (result: object): string => `console.log(${JSON.stringify(JSON.stringify(result))})`;

  it('lets "coterie restore" unpack the files, after it has removed what an earlier attempt has left', async () => {
    assert.deepEqual(restoration.records, {});
    await unpack('console.log(JSON.stringify({ records: process.argv.slice(2) }))');
    assert.deepEqual(restoration.records, ['restore', '--json', '--', 'monday', join(folder, 'restore.new')]);
    assert.deepEqual(readdirSync(folder), []);
  });

  it('fails if that command reports an error or prints nothing', async () => {
    const error = { code: 'COTERIE_E_RESTORE', message: 'its checksum is wrong' };
    await assert.rejects(unpack(printing({ error })), error);
    await assert.rejects(unpack(''), /has failed, and nothing was changed/);
  });

  it('is refused unless each engine of the backup runs here', () => {
    restoration.records = { shop: 1, rows: 1 };
    assert.throws(() => restoration.mustFit(['shop', 'rows2', 'row']), /state of rows, which does not run/);
    restoration.mustFit(['rows', 'shop', 'other']);
  });

  it('is refused if this node may have stored writes for an engine of the backup', () => {
    restoration.records = { shop: 1 };
    for (const name of ['shop_11.standing', 'other_1.standing']) writeFileSync(join(folder, name), 'damaged');
    writeFileSync(join(folder, 'shop_1.standing'), UNUSED);
    restoration.mustFit(['shop']);
    writeFileSync(join(folder, 'shop_1.standing'), 'damaged');
    assert.throws(() => restoration.mustFit(['shop']), /the cluster is not empty: shop/);
  });

  it("moves aside only this node's files of the restored engines", () => {
    const kept = ['my-shop_1.store', 'ringid_1', 'shop_11.store', 'shops_1.store'];
    const replaced = ['rows_1.store', 'shop_1.standing', 'shop_1.store'];
    for (const name of [...kept, ...replaced, 'restore.new/rows.store']) mkdirSync(join(folder, name));
    restoration.records = { shop: 1, rows: 1 };
    restoration.commit(() => undefined);
    const [aside, ...rest] = readdirSync(folder);
    assert.deepEqual(rest, [...kept, 'rows.store', 'shop.store'].sort());
    assert.deepEqual(readdirSync(join(folder, aside!)), replaced);
  });

  it('marks the state folder as unfinished until the stores are durable', () => {
    const steps: string[] = [];
    const { openSync } = fs;
    const opened = new Map<unknown, unknown>();
    mock.method(fs, 'openSync', (path: string, flags: string) => {
      const descriptor = openSync(path, flags);
      opened.set(descriptor, path);
      return descriptor;
    });
    for (const name of ['fsyncSync', 'renameSync', 'rmdirSync'] as const) {
      const real = fs[name] as (...args: unknown[]) => void;
      mock.method(fs, name, (...args: unknown[]) => {
        const paths = args.map((arg) => relative(root, String(opened.get(arg) ?? arg)));
        steps.push([name.replace('Sync', ''), ...paths].join(' '));
        real(...args);
      });
    }
    syncBuiltinESMExports();
    restoration.records = { shop: 1 };
    restoration.commit(() => undefined);
    assert.deepEqual(steps, [
      'rename state/restore.new state/restore-cluster.partial',
      'fsync state',
      'rename state/restore-cluster.partial/shop.store state/shop.store',
      'fsync state',
      'rmdir state/restore-cluster.partial',
      'fsync state',
    ]);
  });

  it('leaves no unpacked files if it ends without a commit', () => {
    restoration[Symbol.dispose]();
    assert.deepEqual(readdirSync(folder), []);
    restoration[Symbol.dispose]();
  });
});
