import assert from 'node:assert/strict';
import fs, { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import { pretending, systemError } from '@coterie/test-support/pretend';
import { writeKey } from '../dist/key-file.js';

describe('writeKey', () => {
  const pretend = pretending();
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-key-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  const refused =
    (code: string) =>
    (error: unknown): boolean =>
      error instanceof CoterieError && error.code === code;

  it('writes 256 random bytes that only the owner can read, and creates the folder', () => {
    const files = ['one', 'other'].map((name) => join(folder, 'new', name));
    for (const file of files) {
      writeKey(file);
      const { size, mode } = statSync(file);
      assert.deepEqual([size, mode & 0o777], [256, 0o400]);
    }
    const [one, other] = files.map((file) => readFileSync(file));
    assert.notDeepEqual(one, other);
    // Among 256 random bytes there are about 160 different ones.
    assert.ok(new Set(one).size > 128);
  });

  it('writes as many bytes as requested', () => {
    writeKey(join(folder, 'key'), 4096);
    assert.equal(statSync(join(folder, 'key')).size, 4096);
  });

  it('never changes an existing file', () => {
    const file = join(folder, 'key');
    writeFileSync(file, 'mine');
    assert.throws(() => writeKey(file), refused('COTERIE_E_KEY_EXISTS'));
    assert.throws(
      () => writeKey(file),
      (error: Error) => /EEXIST/.test(String(error.cause)),
    );
    assert.equal(readFileSync(file, 'utf8'), 'mine');
    assert.throws(() => writeKey(join(file, 'below')), refused('COTERIE_E_KEY_WRITE'));
  });

  it('reports a failed write even if the file has vanished meanwhile', () => {
    const cause = Object.assign(systemError('EIO'), { syscall: 'write' });
    pretend(fs, { writeFileSync: () => assert.fail(cause) });
    assert.throws(() => writeKey(join(folder, 'key')), { code: 'COTERIE_E_KEY_WRITE', cause });
  });

  it('flushes the key, and removes the file after a failure only if it has created that file', () => {
    const [file, write] = [join(folder, 'key'), fs.writeFileSync];
    for (const [syscall, stays] of Object.entries({ open: true, write: false, fsync: false })) {
      const cause = Object.assign(systemError('EIO'), { syscall });
      let [key, isFlushed] = [Buffer.of(1), false];
      pretend(fs, {
        writeFileSync(_: string, given: typeof key, { flush }: { flush: boolean }) {
          [key, isFlushed] = [given, flush];
          write(file, 'a part');
          throw cause;
        },
      });
      assert.throws(() => writeKey(file), { code: 'COTERIE_E_KEY_WRITE', cause });
      assert.deepEqual([existsSync(file), isFlushed, key.some(Boolean)], [stays, true, false], syscall);
    }
  });
});
