import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Namespaces, describeWith, program, temporaryFolder, until } from '@coterie/test-support';
import { packStock, WRITER, type Flaws } from '@coterie/test-support/projects/stock-plugin';
import { CONFIGURATION, mainProcess } from './daemon.js';
import { packageFile } from './packages.js';
import { APT, archiveWith, needs, POLL_MS, System } from './system.js';

const PATIENCE = 300_000;

/** Two nodes, and a third machine for the operator and corosync-qnetd. Each test builds on the one before. */
describeWith([...needs, program('ip')], '"coterie rollout" on machines with the Debian package', function () {
  this.timeout(1_800_000);
  const network = new Namespaces([1, 2, 3]);
  const systems: System[] = [];
  let one: System, two: System, operator: System;
  let folder: string;

  const tarball = (version: string, flaws?: Flaws): string =>
    operator.give(packStock(folder, version, flaws));
  const rollout = (...args: string[]): string =>
    operator.run(
      'coterie',
      'rollout',
      ...args,
      '--hosts',
      `admin@${network.address(1)},admin@${network.address(2)}`,
    );
  const bothRun = (version: string): RegExp => new RegExp(`( +[12] +stock@${version} +ready\n.*){2}`);
  const shows = (system: System, pattern: RegExp, ...command: string[]): Promise<void> => {
    let output = '';
    return until(
      () => pattern.test((output = system.attempt(...command))),
      () => output,
      PATIENCE,
      POLL_MS,
    );
  };
  const hasDevice = async (): Promise<void> => {
    for (const system of [one, two]) await shows(system, /3 of 3 votes/, 'coterie', 'status');
  };

  before(async () => {
    folder = temporaryFolder('coterie-rollout-');
    const archive = archiveWith(
      ['npm', 'libqb100', 'openssh-server', 'sudo'],
      ['corosync-qdevice', 'corosync-qnetd'],
    );
    await network.build();
    systems.push((one = new System(archive)));
    one.prepare(...APT, 'install', one.give(packageFile('deb', 'coterie')));
    one.prepare(
      'sh',
      '-ec',
      `useradd --create-home --password '*' admin; echo 'admin ALL=NOPASSWD: ALL' >/etc/sudoers.d/admin
       mkdir -p /root/.ssh /home/admin/.ssh; ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
       cp /root/.ssh/id_ed25519.pub /home/admin/.ssh/authorized_keys
       echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/root/.ssh/known_hosts
       echo offline=true >/root/.npmrc`,
    );
    systems.push((two = new System(one)), (operator = new System(one)));
    for (const [at, system] of systems.entries()) {
      writeFileSync(join(system.folder, 'etc/hostname'), `host${at + 1}\n`);
      writeFileSync(join(system.folder, 'etc/machine-id'), `${at + 1}`.repeat(32));
      await system.boot(network.namespace(at + 1));
    }
    two.run(
      'coterie',
      'cluster',
      'join',
      /cot1_\S+/.exec(one.run('coterie', 'cluster', 'create', '--nodes', '2'))![0],
    );
  });

  after(async () => {
    await Promise.all(systems.map((system) => system.remove()));
    await network.dispose();
  });

  it('stops neither of two nodes without a quorum device', () => {
    const before = mainProcess(one);
    assert.throws(
      () => rollout(tarball('1.0.0')),
      /keeps running, because the other ready nodes have 1 of the 2/,
    );
    assert.equal(mainProcess(one), before);
  });

  it('installs an engine, and restarts the quorum device with each daemon', async () => {
    operator.run(...APT, 'install', 'corosync-qnetd');
    for (const system of [one, two]) system.run(...APT, 'install', 'corosync-qdevice');
    const device = `  device {\n    model: net\n    votes: 1\n    net {\n      host: ${network.address(3)}\n      algorithm: ffsplit\n      tls: off\n    }\n  }\n`;
    writeFileSync(
      join(one.folder, 'mnt/new.conf'),
      one.run('cat', CONFIGURATION).replace('corosync_votequorum\n', `$&${device}`),
    );
    one.run('coterie', 'config', 'apply', '/mnt/new.conf');
    for (const system of [one, two]) system.run('systemctl', 'enable', '--now', 'corosync-qdevice');
    await hasDevice();
    assert.match(rollout(tarball('1.0.0')), bothRun('1.0.0'));
    await hasDevice();
  });

  it('takes back a version that cannot start on the second node, and loses no write', async () => {
    const unit = [
      '--unit=writer',
      '--working-directory=/etc/coterie/plugins',
      '--property=StandardOutput=file:/mnt/writes',
    ];
    two.run('systemd-run', ...unit, 'node', '--input-type=module', '-e', WRITER);
    await shows(two, /^1$/m, 'cat', '/mnt/writes');
    assert.throws(
      () => rollout(tarball('2.0.0', { failsOn: 'host2' })),
      ({ message }: Error) => /has failed: [^]*is too old/.test(message) && bothRun('1.0.0').test(message),
    );
    two.run('systemctl', 'stop', 'writer');
    const count = readFileSync(join(two.folder, 'mnt/writes'), 'utf8').trim().split('\n').at(-1)!;
    assert.match(one.run('coterie', 'call', 'stock', 'missing', count, '--json'), /"result": \[\]/);
    await hasDevice();
  });

  it('begins with a node that is down', async () => {
    two.run('systemctl', 'stop', 'coterie');
    const output = rollout(tarball('2.0.1'));
    assert.ok(output.startsWith(`admin@${network.address(2)} changes`), output);
    assert.match(output, bothRun('2.0.1'));
  });

  it('refuses a node on which Pacemaker runs', () => {
    two.run('cp', '/usr/bin/sleep', '/mnt/pacemakerd');
    two.run('systemd-run', '--service-type=exec', '/mnt/pacemakerd', 'infinity');
    assert.throws(() => rollout(), /Pacemaker runs on this node/);
  });
});
