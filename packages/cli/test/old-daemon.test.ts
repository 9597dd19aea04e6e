import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { oldDaemonFinding, oldDaemonNotice } from '../dist/old-daemon.js';

describe('The release of a daemon', () => {
  it('is too old for the CLI from 0.1.0 to 0.1.8', () => {
    for (const release of ['0.1.0', '0.1.8']) {
      const { severity, what } = oldDaemonFinding(release)!;
      assert.deepEqual([severity, what.includes(` ${release},`)], ['warning', true]);
    }
  });

  it('is supported from 0.1.9 on, even if its number contains an old one', () => {
    for (const release of ['0.1.9', '0.1.10', '0.1.80', '0.2.0', '10.1.0'])
      assert.equal(oldDaemonFinding(release), undefined, release);
  });

  it('is not blamed if no daemon answers', async () => {
    const runDir = mkdtempSync(join(tmpdir(), 'coterie-old-'));
    assert.equal(await oldDaemonNotice(runDir).finally(() => rmSync(runDir, { recursive: true })), undefined);
  });
});
