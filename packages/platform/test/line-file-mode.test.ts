import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs, { chmodSync, closeSync, openSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pretending, systemError } from '@coterie/test-support/pretend';
import { LineFile } from '../dist/logging/line-file.js';

describe('A log file that exists already', () => {
  const pretend = pretending();
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-log-mode-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  it('loses each right of other users, and keeps those of its owner and its group', async () => {
    const path = join(folder, 'log');
    writeFileSync(path, '');
    for (const mode of [0o644, 0o662, 0o601, 0o640]) {
      chmodSync(path, mode);
      await new LineFile(path, { failed: assert.ifError, gap: String }).close();
      assert.equal(statSync(path).mode & 0o777, mode & 0o770);
    }
  });

  it('loses them also if the disk lets it be opened only later', async () => {
    const path = join(folder, 'log');
    writeFileSync(path, '');
    chmodSync(path, 0o644);
    const { openSync: real } = fs;
    pretend(fs, {
      openSync: () => {
        throw systemError('ENOSPC');
      },
    });
    const file = new LineFile(path, { failed: assert.ifError, gap: String });
    pretend(fs, { openSync: real });
    file.write('a line');
    await file.close();
    assert.equal(statSync(path).mode & 0o777, 0o640);
  });

  it('keeps its mode if it is no regular file', async () => {
    const path = join(folder, 'pipe');
    execFileSync('mkfifo', ['-m', '666', path]);
    const reader = openSync(path, 'r+');
    await new LineFile(path, { failed: assert.ifError, gap: String }).close();
    closeSync(reader);
    assert.equal(statSync(path).mode & 0o777, 0o666);
  });

  it('keeps its special bits if other users have no rights', async () => {
    const path = join(folder, 'log');
    writeFileSync(path, '');
    chmodSync(path, 0o1640);
    await new LineFile(path, { failed: assert.ifError, gap: String }).close();
    assert.equal(statSync(path).mode & 0o7777, 0o1640);
  });
});
