import assert from 'node:assert/strict';
import { managerOf } from './manager-of.js';

describe('The version of a package manager', () => {
  it('is compared by numbers, and may be a prerelease', () => {
    assert.deepEqual(
      ['9.3.9', '9.4.0', '9.10.0', '10.0.0-rc.1'].map((version) =>
        managerOf(`npm@${version}`).hasVersion('>=9.4'),
      ),
      [false, true, true, true],
    );
  });

  it("decides only yarn's dialect", () => {
    const managers = ['yarn@1.22.22', 'yarn@2.0.0', 'pnpm@10.0.0'].map(managerOf);
    assert.deepEqual(
      managers.map(({ dialect }) => dialect),
      ['yarn', 'berry', 'pnpm'],
    );
  });
});
