import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CoterieError } from '@coterie/contract';
import { describeWith, root, SmallDisk } from '@coterie/test-support';
import { FileStorage } from '../dist/storage/file-storage.js';

const refused = (error: unknown) => error instanceof CoterieError && error.code === 'COTERIE_E_STATE_WRITE';

describe('files of the state folder, saved in the background', () => {
  let folder: string;

  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-state-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  it('hold what came last, whatever their length', async () => {
    const storage = new FileStorage(folder);
    const texts = ['one', 'two', 'three', 'x'.repeat(10_000), '', 'y'.repeat(600), 'z'.repeat(600)];
    for (const text of texts) {
      await storage.save('a', Buffer.from(text));
      assert.equal(readFileSync(join(folder, 'a'), 'utf8'), text);
      assert.equal(statSync(join(folder, 'a')).mode & 0o777, 0o600);
    }
    await Promise.all(texts.map((text) => storage.save('b', Buffer.from(text))));
    assert.equal(Buffer.from(storage.read('b')!).toString(), texts.at(-1));
    assert.deepEqual(readdirSync(folder).sort(), ['a', 'a.spare', 'b', 'b.spare']);
  });

  it('are there whole though a former life died while it wrote', async () => {
    for (const name of ['a', 'a.spare', 'a.former']) writeFileSync(join(folder, name), name.repeat(1000));
    const storage = new FileStorage(folder);
    await storage.save('a', Buffer.from('new'));
    assert.equal(readFileSync(join(folder, 'a'), 'utf8'), 'new');
    assert.deepEqual(readdirSync(folder).sort(), ['a', 'a.spare']);
  });

  it('are told of if they cannot be written, and can be again later', async () => {
    const storage = new FileStorage(join(folder, 'gone'));
    rmSync(join(folder, 'gone'), { recursive: true });
    await assert.rejects(storage.save('a', Buffer.from('x')), refused);
    const again = new FileStorage(join(folder, 'gone'));
    await storage.save('a', Buffer.from('y'));
    assert.equal(Buffer.from(again.read('a')!).toString(), 'y');
    await assert.rejects(storage.save('../a', Buffer.from('x')), TypeError);
  });
});

describeWith([root], 'files of the state folder on a disk that others have filled', () => {
  let disk: SmallDisk;

  beforeEach(() => (disk = new SmallDisk()));
  afterEach(() => disk.remove());

  it('can be replaced: their room is kept', async () => {
    const storage = new FileStorage(disk.folder);
    await storage.save('state', Buffer.from('{"nodes":[1,2,3]}'));
    storage.write('number', Buffer.from('12345678'));
    disk.fill();
    for (let length = 1; length < 4096; length += 500) {
      await storage.save('state', Buffer.alloc(length, 'x'));
      assert.equal(storage.read('state')!.length, length);
    }
    storage.write('number', Buffer.from('87654321'));
    assert.equal(Buffer.from(storage.read('number')!).toString(), '87654321');
  });

  it('stay as they are where more is wanted, and leave no remains', async () => {
    const storage = new FileStorage(disk.folder);
    await storage.save('state', Buffer.from('small'));
    disk.fill();
    await assert.rejects(storage.save('state', Buffer.alloc(100_000)), refused);
    assert.throws(() => storage.write('other', Buffer.alloc(100_000)), refused);
    disk.clear();
    assert.equal(Buffer.from(storage.read('state')!).toString(), 'small');
    assert.deepEqual(readdirSync(disk.folder).sort(), ['state', 'state.spare']);
    assert.ok(statSync(join(disk.folder, 'state.spare')).size < 10);
    await storage.save('state', Buffer.alloc(50_000));
    assert.equal(storage.read('state')!.length, 50_000);
  });
});
