import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describeWith, program } from '@coterie/test-support';
import { CONFIGURATION, isReady, mainProcess } from './daemon.js';
import { packageFile } from './packages.js';
import { archiveWith, needs, System } from './system.js';

/** A package with nothing but the script with which an old RPM package restarts the daemon when it is replaced. */
const FORMER_RPM = `Name: coterie
Version: 0.0.1
Release: 1
Summary: a former release
License: MIT
BuildArch: noarch
%description
%postun
systemctl daemon-reload || :
[ "$1" = 0 ] || systemctl try-restart coterie.service || :
%files
`;

/** Each installs the package over the one that is there, and returns all that the package manager prints. */
const UPGRADES = {
  deb: (system: System, file: string): string => system.run('sh', '-ec', 'dpkg -i "$0" 2>&1', file),
  rpm(system: System, file: string): string {
    const top = join(system.folder, 'mnt');
    writeFileSync(join(top, 'former.spec'), FORMER_RPM);
    execFileSync('rpmbuild', ['-bb', '--define', `_topdir ${top}`, join(top, 'former.spec')], {
      stdio: 'pipe',
    });
    system.run('rpm', '--install', '--nodeps', '--oldpackage', '/mnt/RPMS/noarch/coterie-0.0.1-1.noarch.rpm');
    const output = system.run('sh', '-ec', 'rpm --upgrade --nodeps --replacepkgs "$0" 2>&1', file);
    assert.doesNotMatch(system.run('rpm', '--query', 'coterie'), /0\.0\.1/);
    return output;
  },
};

for (const format of ['deb', 'rpm'] as const)
  describeWith([...needs, program('rpmbuild')], `An upgrade of the ${format} package`, function () {
    this.timeout(1_200_000);
    let system: System;
    let file: string;
    let good: string;

    const write = (path: string, text: string): void => {
      mkdirSync(dirname(join(system.folder, path)), { recursive: true });
      writeFileSync(join(system.folder, path), text);
    };
    const refused = (): string => good.replace('totem {', '$&\nsecauth: on');

    function upgradeLeavesDaemon(): void {
      const old = mainProcess(system);
      assert.match(UPGRADES[format](system, file), /COTERIE_E_CONFIG_PLAINTEXT[^]*was not restarted/);
      assert.equal(mainProcess(system), old);
    }

    async function upgradeRestartsDaemon(): Promise<void> {
      const old = mainProcess(system);
      assert.doesNotMatch(UPGRADES[format](system, file), /was not restarted/);
      await isReady(system);
      assert.notEqual(mainProcess(system), old);
    }

    before(async () => {
      system = new System(archiveWith(['nodejs', 'rpm']));
      file = system.give(packageFile(format, 'coterie'));
      system.prepare(...(format === 'deb' ? ['dpkg', '-i'] : ['rpm', '--install', '--nodeps']), file);
      await system.boot();
      await isReady(system);
      good = readFileSync(join(system.folder, CONFIGURATION), 'utf8');
    });

    after(() => system?.remove());

    it('leaves the daemon running if the new release refuses its file, and permits a restart afterwards', async () => {
      write(CONFIGURATION, refused());
      upgradeLeavesDaemon();
      await isReady(system);
      write(CONFIGURATION, good);
      system.run('systemctl', 'restart', 'coterie');
      await isReady(system);
    });

    it('restarts the daemon if its file is accepted', upgradeRestartsDaemon);

    it('checks the file that an administrator has given the unit, and not the default one', async () => {
      const dropIn = '/etc/systemd/system/coterie.service.d/own.conf';
      write(dropIn, '[Service]\nExecStart=\nExecStart=/usr/sbin/coteried -f -c /etc/coterie/own.conf\n');
      system.run('systemctl', 'daemon-reload');
      try {
        write('/etc/coterie/own.conf', refused());
        upgradeLeavesDaemon();
        write('/etc/coterie/own.conf', good);
        write(CONFIGURATION, refused());
        await upgradeRestartsDaemon();
      } finally {
        rmSync(join(system.folder, dropIn));
      }
    });

    it('neither checks nor starts a daemon that is stopped', () => {
      system.run('systemctl', 'stop', 'coterie');
      write(CONFIGURATION, refused());
      assert.doesNotMatch(UPGRADES[format](system, file), /PLAINTEXT/);
      assert.equal(mainProcess(system), '0');
    });
  });
