import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '@coterie/test-support';
import { pretending, systemError } from '@coterie/test-support/pretend';
import { readKeyFile } from '../dist/adapters/key-file.js';

describe('A key file whose mode lets other users read it', () => {
  const pretend = pretending();
  let outer: string;
  let file: string;

  beforeEach(() => {
    outer = temporaryFolder('coterie-exposure-');
    file = join(outer, 'inner/key');
    fs.mkdirSync(join(outer, 'inner'));
    fs.writeFileSync(file, 'abc');
    fs.chmodSync(join(outer, 'inner'), 0o755);
    fs.chmodSync(file, 0o644);
  });
  afterEach(() => fs.rmSync(outer, { recursive: true }));

  const isExposedIn = (mode: number): boolean => {
    fs.chmodSync(outer, mode);
    return readKeyFile(file).readableByOthers;
  };

  it('is exposed only if they may enter every folder above it', () =>
    assert.deepEqual([0o776, 0o701].map(isExposedIn), [false, true]));

  it('counts as exposed if its folders cannot be examined', () => {
    pretend(fs, {
      realpathSync: () => {
        throw systemError('EIO');
      },
    });
    assert.equal(isExposedIn(0o700), true);
  });
});
