import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';

describe('npm run package', function () {
  this.timeout(60_000);
  const list = (...args: readonly string[]) =>
    spawnSync(process.execPath, [join(ROOT, 'packaging/build.mjs'), '--list', ...args], { encoding: 'utf8' });
  const lines = (...args: readonly string[]): string[] =>
    list(...args)
      .stdout.trimEnd()
      .split('\n')
      .sort();

  it('builds for this machine only', () => {
    const format = existsSync('/etc/debian_version') ? 'deb' : 'rpm';
    assert.deepEqual(lines(), [
      `coterie (${format}, ${process.arch})`,
      `coterie-corosync (${format}, any architecture)`,
      `coterie-node (${format}, ${process.arch})`,
    ]);
  });

  it('builds each format for each architecture with --all', () => {
    assert.deepEqual(lines('--all', 'coterie'), [
      'coterie (deb, arm64)',
      'coterie (deb, x64)',
      'coterie (rpm, arm64)',
      'coterie (rpm, x64)',
    ]);
  });

  it('refuses an unknown architecture', () => {
    const { status, stderr } = list('--architecture', 'amd64');
    assert.equal(status, 1);
    assert.match(stderr, /--architecture is x64 or arm64, not amd64/);
  });
});
