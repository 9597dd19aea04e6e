import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, rotate } from '@coterie/test-support';
import { Workshop } from '@coterie/test-support/projects/workshop';
import { CONFIGURATION, isReady, mainProcess, reloads, saysGoodbye, supervises } from './daemon.js';
import { packageFile, packExample } from './packages.js';
import { APT, archiveWith, needs, System } from './system.js';

/** Makes a package with the same files and a higher version. */
const MAKE_NEXT_RELEASE = `dpkg-deb --raw-extract "$0" /tmp/next
sed -i 's/^Version: .*/&+next/' /tmp/next/DEBIAN/control
dpkg-deb -Znone --build /tmp/next /mnt/next.deb`;

describeWith(needs, 'The Debian package on Debian 13, whose Node.js is new enough', function () {
  this.timeout(1_200_000);
  let system: System;
  let file: string;
  before(() => {
    system = new System(archiveWith(['npm']));
    file = system.give(packageFile('deb', 'coterie'));
  });
  after(() => system.remove());

  const corosyncUnit = (): string => system.run('systemctl', 'show', '--value', '--property=Id', 'corosync');

  it('is installed while no systemd runs, and starts with the system', async () => {
    system.prepare(...APT, 'install', file);
    await system.boot();
    await isReady(system);
    assert.equal(corosyncUnit(), 'coterie-as-corosync.service\n');
  });

  it('is the installation that the commands are about', () => {
    assert.match(
      system.run('coterie', 'plugins', '--installed', '--json'),
      /"\/usr\/lib\/coterie\/node_modules\/@coterie\/transport-knet"/,
    );
    const checked = system.run('coterie', 'doctor');
    for (const area of ['plugins', 'native parts', CONFIGURATION, 'daemon'])
      assert.match(checked, new RegExp(`^ok +${area}$`, 'm'));
  });

  it('is reloaded by systemctl', () => reloads(system, 'coterie', CONFIGURATION));

  it('says goodbye for a daemon that is killed in the sandbox of its unit', () => saysGoodbye(system));

  it('runs keepers in the sandbox of its unit', () => supervises(system));

  const retired: string[] = [];
  for (const name of rotate('generated engines', ['short', 'low-level']))
    it(`runs plugins that an administrator has added, with a generated engine of the kind ${name}`, async () => {
      const given = join(system.folder, 'mnt');
      packExample('counter', given);
      const workshop = new Workshop();
      try {
        const cwd = workshop.generate('engine', name, name === 'low-level');
        execFileSync('npm', ['pack', '--pack-destination', given], { cwd, stdio: 'pipe' });
      } finally {
        workshop.remove();
      }
      assert.equal(system.run('npm', '--version'), '9.2.0\n');
      system.run('coterie', 'plugins', 'add', '/mnt/acme-counter-0.1.0.tgz', `/mnt/${name}-0.1.0.tgz`);
      system.run('systemctl', 'restart', 'coterie');
      await isReady(system);
      assert.match(system.run('coterie', 'plugins'), /^counter +engine /m);
      assert.match(system.run('coterie', 'plugins', '--json'), /"\/etc\/coterie\/plugins\//);
      if (name === 'low-level') system.run('coterie', name, 'say', 'hello');
      else assert.equal(system.run('coterie', 'call', name, 'take', 'a', '1', '60000'), 'true\n');
      system.run('coterie', 'plugins', 'remove', name);
      // The data of a durable engine stays in the state folder, so the node would report that the engine is missing.
      retired.push(name);
      const retire = `/^quorum {/a retired_engines: ${retired.join(' ')}`;
      system.run('sed', '-i', '-e', '/^retired_engines:/d', '-e', retire, CONFIGURATION);
    });

  it('keeps changes of the configuration when it is upgraded, and restarts the daemon', async () => {
    appendFileSync(join(system.folder, CONFIGURATION), '# changed\n');
    const old = mainProcess(system);
    system.run('sh', '-ec', MAKE_NEXT_RELEASE, file);
    system.run(...APT, 'install', '/mnt/next.deb');
    await isReady(system);
    assert.notEqual(mainProcess(system), old);
    assert.match(system.run('cat', CONFIGURATION), /# changed\n$/);
  });

  it("gives corosync's unit its name back while it is removed", () => {
    system.run(...APT, 'remove', 'coterie');
    assert.equal(corosyncUnit(), 'corosync.service\n');
    system.run(...APT, 'install', file);
    assert.equal(corosyncUnit(), 'coterie-as-corosync.service\n');
    system.run('systemctl', 'start', 'coterie');
  });

  it('stops the daemon when it is removed, and leaves nothing behind when it is purged', () => {
    system.run(...APT, 'remove', 'coterie');
    assert.match(system.attempt('systemctl', 'is-active', 'coterie'), /inactive/);
    assert.match(system.run('cat', CONFIGURATION), /# changed\n$/);
    system.run(...APT, 'purge', 'coterie');
    assert.deepEqual(system.traces(), []);
  });

  it('runs at once when it is installed while systemd runs', async () => {
    system.run(...APT, 'install', file);
    await isReady(system);
  });
});
