import assert from 'node:assert/strict';
import { readFileSync, readdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import type { StoreRecord } from '@coterie/sdk';
import { until } from '@coterie/test-support/until';
import { pagesOf, readBackup, writeBackup } from '../dist/backup-file.js';
import { backupParts } from '../dist/backup-format.js';
import { RECORD, STORE, entriesOf, fileWith, frame, sealed } from './backup-frames.js';
import { diskStepsOf } from './disk-steps.js';
import { backupOf, temporaryFolders } from './folder.js';

const record = (key: string, value: string): StoreRecord => [key, Buffer.from(value)];
const STORES = new Map([
  ['rows', [record('/a', '1'), record('/b', '')]],
  ['other', [record('/c', '3')]],
]);
const WHOLE = fileWith(
  frame(STORE, 'rows'),
  frame(RECORD, '/a', '1'),
  frame(RECORD, '/b'),
  frame(STORE, 'other'),
  frame(RECORD, '/c', '3'),
);
const ROWS = frame(STORE, 'rows');

/** Files that neither a restore nor an export accepts, with the reason that both give. */
const BROKEN: readonly (readonly [Buffer, string])[] = [
  [Buffer.from('no'), 'it does not begin as a backup'],
  [sealed(Buffer.from('coterie backup 10\n')), 'it does not begin as a backup'],
  [WHOLE.subarray(0, 17), 'it is cut short or damaged'],
  [WHOLE.subarray(0, -33), 'it is cut short or damaged'],
  [WHOLE.subarray(0, -32), 'its checksum is wrong'],
  [WHOLE.subarray(0, -1), 'its checksum is wrong'],
  [Buffer.concat([WHOLE, Buffer.of(0)]), 'its checksum is wrong'],
  [Buffer.concat([WHOLE.subarray(0, -1), Buffer.of(WHOLE.at(-1)! ^ 1)]), 'its checksum is wrong'],
  [fileWith(ROWS, frame(RECORD + 1, '/a')), 'it is damaged'],
  [fileWith(ROWS, frame(RECORD, Buffer.of(1))), 'it is damaged'],
];

describe('writing a backup file', () => {
  const newFolder = temporaryFolders();
  let folder: string;
  let path: string;

  beforeEach(() => {
    folder = newFolder();
    path = join(folder, 'file');
  });

  it('names each engine once, leaves out engines without records, and ends with a checksum', async () => {
    const bytes = await writeBackup(path, backupParts(new Map([['empty', []], ...STORES])));
    assert.deepEqual(readFileSync(path), WHOLE);
    assert.equal(bytes, WHOLE.length);
  });

  it('cuts the bytes into full pages that do not share memory, and yields no empty page', () => {
    const PAGE = 256 * 1024;
    for (const rest of [[], [1]]) {
      const parts = [PAGE - 1, 0, PAGE + 1, ...rest].map((size, i) => Buffer.alloc(size, i + 1));
      const pages = [...pagesOf(parts)];
      const sizes = pages.map(({ length }) => length);
      assert.deepEqual(sizes, [PAGE, PAGE, ...rest]);
      assert.ok(Buffer.concat(pages).equals(Buffer.concat(parts)));
    }
  });

  it('makes the content durable before the name, and the name before it reports success', async () => {
    assert.deepEqual(await diskStepsOf(folder, () => writeBackup(path, [Buffer.of(1), Buffer.of(2)])), [
      ...Array<string>(3).fill('write file.partial'),
      'fsync file.partial',
      'rename file.partial file',
      'fsync .',
    ]);
  });

  it('lets only the owner read it, and does not write through a leftover link', async () => {
    const other = join(newFolder(), 'other');
    writeFileSync(other, 'precious');
    symlinkSync(other, `${path}.partial`);
    await writeBackup(path, []);
    assert.equal(statSync(path).mode & 0o777, 0o600);
    assert.equal(readFileSync(other, 'utf8'), 'precious');
    assert.deepEqual(readdirSync(folder), ['file']);
  });

  it('keeps the earlier file if it fails, and leaves nothing else', async () => {
    writeFileSync(path, 'earlier');
    const pages = new PassThrough();
    pages.on('error', () => undefined).destroy(new Error('the node has stopped'));
    await assert.rejects(writeBackup(path, pages), /the node has stopped/);
    assert.equal(readFileSync(path, 'utf8'), 'earlier');
    assert.deepEqual(readdirSync(folder), ['file']);
  });

  it('does not report success with the unfinished file of a second writer', async () => {
    /** Begins a backup, and waits until its first page is in the file. */
    async function begin(page: string): Promise<{ pages: PassThrough; written: Promise<number> }> {
      const pages = new PassThrough();
      const written = writeBackup(path, pages);
      pages.write(page);
      await until(() => statSync(`${path}.partial`, { throwIfNoEntry: false })?.size === page.length);
      return { pages, written };
    }
    const first = await begin('first');
    const second = await begin('second');
    first.pages.end();
    await assert.rejects(first.written, { code: 'COTERIE_E_BACKUP', message: /another process/ });
    second.pages.end();
    await second.written;
    assert.deepEqual(readFileSync(path), sealed(Buffer.from('second')));
  });
});

describe('reading a backup for a restore', () => {
  function read(bytes: Buffer, chunkSize = bytes.length): Promise<Map<string, StoreRecord[]>> {
    const chunks: Buffer[] = [];
    for (let at = 0; at < bytes.length; at += chunkSize) chunks.push(bytes.subarray(at, at + chunkSize));
    return readBackup(Readable.from(chunks));
  }

  it('returns the records of each engine, however a pipe divides the bytes', async () => {
    for (const size of [1, 5, 17, WHOLE.length]) assert.deepEqual(await read(WHOLE, size), STORES);
  });

  it('says what is wrong with a file', async () => {
    const onlyHere = [
      [Buffer.of(), 'it is cut short or damaged'],
      [fileWith(frame(RECORD, 'rows')), 'it is damaged'],
    ] as const;
    for (const [bytes, message] of [...BROKEN, ...onlyHere])
      for (const size of [1, bytes.length]) await assert.rejects(read(bytes, size), { message });
  });

  it('accepts only the names that an engine can have, because they become file names', async () => {
    for (const name of ['a1', 'my-shop', 'x'.repeat(40)])
      assert.deepEqual([...(await read(backupOf(name, { a: '' }))).keys()], [name]);
    for (const name of ['a', '1a', 'Shop', 'shop_1', '../shop', 'shop/..', 'shop\n', 'x'.repeat(41)])
      await assert.rejects(read(backupOf(name, { a: '' })), { message: 'it is damaged' }, name);
  });

  it('closes a stream that is no backup without waiting for its end', async () => {
    const stream = new PassThrough();
    stream.write('x'.repeat(17));
    await assert.rejects(readBackup(stream), /does not begin as a backup/);
    assert.ok(stream.destroyed);
  });
});

describe('reading the entries of one engine from a backup', () => {
  it('yields no records of other engines, and no records that are not entries', async () => {
    const engines = ['rows2', 'rows', 'row'].flatMap((name) => [
      frame(STORE, name, 'no entry'),
      frame(RECORD, 'meta/', 'no entry'),
      frame(RECORD, '/a', `of ${name}`),
    ]);
    assert.deepEqual(await entriesOf(fileWith(...engines)), ['of rows']);
  });

  it('can be repeated with the same open file', async () =>
    assert.deepEqual(await entriesOf(WHOLE, 'other', 2), ['3', '3']));

  it('lists the engines of a backup that lacks the wanted one', () =>
    assert.rejects(entriesOf(WHOLE, 'row'), new RangeError('it has no engine "row", only rows, other')));

  it('throws a RangeError that says what is wrong with a file', async () => {
    const onlyHere = [
      [WHOLE.subarray(0, 16), 'it does not begin as a backup'],
      [fileWith(ROWS, frame(RECORD, 'meta', 'x'.repeat(99))).subarray(0, -50), 'it is cut short or damaged'],
    ] as const;
    for (const [bytes, message] of [...BROKEN, ...onlyHere])
      await assert.rejects(entriesOf(bytes), new RangeError(message));
  });
});
