import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '@coterie/test-support';
import { pretending } from '@coterie/test-support/pretend';
import { readFiles } from '../dist/daemon/credentials.js';
import type { Section } from '../dist/daemon/settings.js';

describe('A token file whose mode lets every user read it', () => {
  const pretend = pretending();
  let folder: string;
  beforeEach(() => void (folder = temporaryFolder('coterie-exposed-')));
  afterEach(() => fs.rmSync(folder, { recursive: true }));

  /** Returns what the server makes of the file in a folder with this mode. */
  async function readIn(mode: number): Promise<object> {
    const file = join(folder, 'token');
    fs.writeFileSync(file, 'made-up-full-token-1');
    fs.chmodSync(file, 0o644);
    fs.chmodSync(folder, mode);
    const { texts, faults, warnings } = await readFiles({ token_file: file } as Section);
    return { isUsed: 'token_file' in texts, faults: faults.length, warnings: warnings.length };
  }

  it('is refused by the server in a folder that they can enter', async () =>
    assert.deepEqual(await readIn(0o755), { isUsed: false, faults: 1, warnings: 0 }));

  it('is used in a private folder', async () =>
    assert.deepEqual(await readIn(0o700), { isUsed: true, faults: 0, warnings: 0 }));

  it('is used with a warning on a file system that ignores chmod', async () => {
    pretend(fs, { fchmodSync: () => undefined });
    assert.deepEqual(await readIn(0o755), { isUsed: true, faults: 0, warnings: 1 });
  });
});
