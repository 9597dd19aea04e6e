import assert from 'node:assert/strict';
import { PackageManager } from '../dist/install/package-manager.js';

describe('The version of a package manager', () => {
  const managerOf = (name: string, version: string): PackageManager =>
    Object.setPrototypeOf({ name, ask: () => version }, PackageManager.prototype) as PackageManager;

  it('is compared by numbers, and may be a prerelease', () => {
    assert.deepEqual(
      ['9.3.9', '9.4.0', '9.10.0', '10.0.0-rc.1'].map((version) =>
        managerOf('npm', version).hasVersion('>=9.4'),
      ),
      [false, true, true, true],
    );
  });

  it("decides only yarn's dialect", () => {
    const managers = [managerOf('yarn', '1.22.22'), managerOf('yarn', '2.0.0'), managerOf('pnpm', '10.0.0')];
    assert.deepEqual(
      managers.map(({ dialect }) => dialect),
      ['yarn', 'berry', 'pnpm'],
    );
  });
});
