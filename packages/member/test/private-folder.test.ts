import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pretending } from '@coterie/test-support/pretend';
import { openRunFolder } from '../dist/run-folder.js';

describe("The folder for the run folders of a user's members", () => {
  const pretend = pretending();
  const OPTIONS = { cluster: 'a', port: 1, nodes: [], candidates: ['1'], sections: {} };
  let scratch: string;
  let folder: string;

  async function isUsed(): Promise<boolean> {
    const logged: string[] = [];
    const { election } = await openRunFolder(OPTIONS as never, '1', (_, line) => void logged.push(line));
    election?.release();
    assert.match(logged.join(), election ? /^$/ : /is not a private folder of this user$/);
    return election !== undefined;
  }

  beforeEach(() => {
    scratch = mkdtempSync(join(tmpdir(), 'coterie-'));
    folder = join(scratch, 'r-members');
    pretend(process.env, { COTERIE_RUN_DIR: join(scratch, 'r') });
  });
  afterEach(() => rmSync(scratch, { recursive: true }));

  it('is created for that user alone, and is not used if anybody else has any right to it', async () => {
    assert.deepEqual([await isUsed(), statSync(folder).mode & 0o777], [true, 0o700]);
    for (const right of [0o40, 0o20, 0o10, 0o4, 0o2, 0o1]) {
      chmodSync(folder, 0o700 | right);
      assert.equal(await isUsed(), false, right.toString(8));
    }
  });

  it('is not used if it belongs to another user, even if that is root', async () => {
    pretend(process, { getuid: () => statSync(scratch).uid + 1 });
    assert.equal(await isUsed(), false);
  });

  it('is not used if it is a link to a private folder', async () => {
    mkdirSync(join(scratch, 'target'), 0o700);
    symlinkSync('target', folder);
    assert.equal(await isUsed(), false);
  });
});
