import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { moveToRootCgroup } from '@coterie/platform';
import { temporaryFolder } from '@coterie/test-support';

describe('the root cgroup', () => {
  it('is that of cgroup v2, or else that of the CPU controller', () => {
    const mount = temporaryFolder('coterie-cgroup-');
    mkdirSync(join(mount, 'cpu'));
    assert.throws(() => moveToRootCgroup(mount), { code: 'ENOENT' });
    for (const file of [join(mount, 'cpu/cgroup.procs'), join(mount, 'cgroup.procs')]) {
      writeFileSync(file, '');
      moveToRootCgroup(mount);
      assert.equal(readFileSync(file, 'utf8'), `${process.pid}`);
    }
    rmSync(mount, { recursive: true });
  });
});
