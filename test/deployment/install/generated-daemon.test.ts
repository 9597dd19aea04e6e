import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Namespaces, describeWith, program, temporaryFolder, until } from '@coterie/test-support';
import { generate } from 'create-coterie';
import { archiveWith, needs, POLL_MS, System } from './system.js';

const PROJECT = '/opt/shop';
const WRITE = `
  import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
  import { retry } from '@coterie/sdk/client';
  const checkpoints = await CheckpointsClient.connect();
  const table = await retry(() => checkpoints.open('orders', { durable: true }), { timeout: 60000 });
  await retry(() => table.set('first', Uint8Array.of(1)), { timeout: 60000 });
  await checkpoints.close();`;

/** Follows the README of a generated daemon. Each test builds on the one before. */
describeWith([...needs, program('ip')], 'A cluster of machines with a generated daemon', function () {
  this.timeout(1_200_000);
  const network = new Namespaces([1, 2]);
  const systems: System[] = [];
  let one: System, two: System;

  const pathOf = ({ folder }: System, file: string): string => join(folder, PROJECT, file);
  const read = (system: System, file: string): string => readFileSync(pathOf(system, file), 'latin1');
  const coterie = (system: System, ...args: string[]): string =>
    system.run('env', `--chdir=${PROJECT}`, 'node_modules/.bin/coterie', ...args);
  const create = (...flags: string[]): string => coterie(one, 'cluster', 'create', '--nodes', '2', ...flags);
  const tokenIn = (output: string): string => /cot1_\S+/.exec(output)![0];
  const isWhole = (system: System): Promise<void> => {
    const status = (): string => system.attempt(`${PROJECT}/node_modules/.bin/coterie`, 'status');
    return until(() => status().includes('2 of 2 votes'), status, 90_000, POLL_MS);
  };
  let generatedAt: string;

  before(async () => {
    const folder = temporaryFolder('coterie-generated-');
    generatedAt = generate({ kind: 'daemon', packageName: 'shop' }, folder).project.directory;
    execFileSync('npm', ['install', '--no-audit', '--prefer-offline'], { cwd: generatedAt, stdio: 'pipe' });
    appendFileSync(join(generatedAt, 'corosync.conf'), '\nmetrics {\n  listen: 127.0.0.1:9864\n}\n');
    await network.build();
    for (const node of [1, 2]) {
      const system = new System(archiveWith(['npm']));
      systems.push(system);
      execFileSync('cp', ['-a', generatedAt, pathOf(system, '.')]);
      writeFileSync(join(system.folder, 'etc/hostname'), `host${node}\n`);
      writeFileSync(join(system.folder, 'etc/machine-id'), `${node}`.repeat(32));
      await system.boot(network.namespace(node));
    }
    [one, two] = systems as [System, System];
    rmSync(folder, { recursive: true });
  });

  after(async () => {
    await Promise.all(systems.map((system) => system.remove()));
    await network.dispose();
  });

  it('changes nothing while the unit names the folder in which the project was generated', () => {
    const before = read(one, 'corosync.conf');
    assert.throws(create, /WorkingDirectory\s+of\s+shop\.service/);
    assert.equal(read(one, 'corosync.conf'), before);
    for (const system of systems)
      writeFileSync(
        pathOf(system, 'shop.service'),
        read(system, 'shop.service').replaceAll(generatedAt, PROJECT),
      );
  });

  it("is formed with the project's configuration, key and unit, and with no others", async () => {
    const key = read(one, 'authkey');
    // As if the project had been generated once more on that machine.
    writeFileSync(pathOf(two, 'authkey'), 'x'.repeat(256));
    coterie(two, 'cluster', 'join', tokenIn(create()));
    await isWhole(two);
    for (const system of systems) {
      assert.equal(read(system, 'authkey'), key);
      assert.match(read(system, 'corosync.conf'), /cluster_name: shop\n[^]*name: host2\n[^]*^metrics \{/m);
      assert.equal(system.run('systemctl', 'is-active', 'shop'), 'active\n');
      assert.ok(!existsSync(join(system.folder, 'etc/coterie')));
    }
  });

  it('comes back after a reboot', async () => {
    await two.stop();
    await two.boot(network.namespace(2));
    await isWhole(two);
  });

  it('is replaced only with --force, runs detached without a unit file, and takes a backup back', async () => {
    const key = read(one, 'authkey');
    assert.throws(create, /corosync\.conf\s+exists/);
    one.run('env', `--chdir=${PROJECT}`, 'node', '--input-type=module', '-e', WRITE);
    coterie(one, 'backup', '/mnt/monday.backup');
    two.run('systemctl', 'disable', '--now', 'shop');
    renameSync(pathOf(two, 'shop.service'), pathOf(two, 'shop.service.off'));
    assert.match(coterie(two, 'cluster', 'join', tokenIn(create('--force')), '--force'), /runs detached/);
    assert.notEqual(read(one, 'authkey'), key);
    assert.match(
      coterie(one, 'cluster', 'restore', '/mnt/monday.backup'),
      /The cluster has the state of: checkpoints/,
    );
    await isWhole(two);
  });
});
