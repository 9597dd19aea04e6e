import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describeWith, program } from '@coterie/test-support';
import { isReady } from './daemon.js';
import { build } from './packages.js';
import { needs, System } from './system.js';

/** Debian has no packages that could meet the dependencies of an RPM package. */
describeWith(
  [...needs, ...['rpmbuild', 'rpm'].map(program)],
  'The RPM packages, without dependencies',
  function () {
    this.timeout(600_000);
    let system: System;
    before(() => (system = new System('bookworm')));
    after(() => system.remove());

    it('run the daemon, and leave only its state behind', async () => {
      const rpm = (...options: readonly string[]): unknown =>
        execFileSync('rpm', ['--root', system.folder, '--nodeps', ...options], { stdio: 'pipe' });
      const names = ['coterie', 'coterie-node'];
      const packages = build('rpm', ...names);
      rpm('--install', ...names.map((name) => packages.get(name)!));
      await system.boot();
      await isReady(system);
      await system.stop();
      rpm('--erase', ...names);
      const left = system.traces().filter((path) => !path.startsWith('./var/lib/coterie'));
      assert.deepEqual(left, []);
    });
  },
);
