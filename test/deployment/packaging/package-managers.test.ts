import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeUdpPort } from '@coterie/test-support';
import { commitOf, releasedProject } from '@coterie/test-support/projects/released';
import { releases } from '@coterie/test-support/projects/releases';
import {
  configuration,
  COTERIE,
  MANAGERS,
  PluginRegistry,
  pluginsOf,
  type Manager,
} from './plugin-registry.js';
import { releaseTarball } from './release-tarball.js';

describe('Plugins and package managers:', function () {
  this.timeout(1_200_000);
  let registry: PluginRegistry;
  let local: string;

  before(async () => {
    registry = await new PluginRegistry().start();
    local = registry.publish('local', '1.0.0', { scripts: { postinstall: 'exit 1' } });
    registry.publish('needs-host', '1.0.0', { dependencies: { coterie: '*' }, peerDependencies: {} });
    registry.publish('needs-other', '1.0.0', {
      dependencies: { '@coterie/other': '*' },
      peerDependencies: {},
    });
  });
  afterEach(() => assert.deepEqual(registry.ownRequests, []));
  after(() => registry.stop());

  /** An empty folder for a project. */
  function place(manager: Manager, isWorkspace: boolean) {
    const root = mkdtempSync(join(registry.folder, 'root-'));
    const project = isWorkspace ? join(root, 'apps/node') : root;
    const write = (file: string, text: string): void => writeFileSync(join(root, file), text);
    mkdirSync(project, { recursive: true });
    if (isWorkspace)
      write(
        'package.json',
        JSON.stringify({ private: true, ...(manager !== 'pnpm' && { workspaces: ['apps/*'] }) }),
      );
    if (isWorkspace && manager === 'pnpm') write('pnpm-workspace.yaml', 'packages:\n  - apps/*\n');
    if (MANAGERS[manager].name === 'yarn') write('yarn.lock', '');
    if (manager === 'yarn 4') write('.yarnrc.yml', 'nodeLinker: node-modules\n');
    const path = `PATH=${project}/node_modules/.bin:${root}/node_modules/.bin:$PATH`;
    return {
      root,
      project,
      type: (...commands: string[]) => registry.type(manager, project, path, ...commands),
    };
  }

  for (const manager of Object.keys(MANAGERS) as Manager[]) {
    const { name, frozen } = MANAGERS[manager];

    for (const isWorkspace of [false, true])
      it(`${manager}, ${isWorkspace ? 'in a workspace' : 'alone'}: generates, adds, upgrades and removes`, async () => {
        const { root, project, type } = place(manager, isWorkspace);
        await type(`${COTERIE} generate daemon my-daemon --directory .`, `cd ${root}`, `${name} install`);
        writeFileSync(join(project, 'corosync.conf'), configuration(await freeUdpPort()));
        assert.doesNotMatch(
          await type(`coterie plugins add --ignore-scripts @acme/tax@1 ${local}`),
          /COTERIE_/,
        );
        assert.deepEqual(pluginsOf(project), ['dependent@1', 'local@1', 'peer@1', 'tax@1']);

        // After the commit point, the daemon and the next command have to run from an interrupted change.
        const upgrade = 'coterie plugins add --ignore-scripts @acme/tax@3';
        await type(isWorkspace ? registry.killedAt('rename.*/current$', upgrade) : upgrade);
        const check = /^ExecReload=(.*)/m.exec(readFileSync(join(project, 'my-daemon.service'), 'utf8'))![1]!;
        assert.equal(await type(`${check} 2>&1`), `${project}/corosync.conf: no errors\n`);
        assert.deepEqual(pluginsOf(project), ['dependent@1', 'local@1', 'peer@1', 'tax@3']);

        await type('coterie plugins remove --ignore-scripts @acme/local');
        assert.deepEqual(pluginsOf(project), ['dependent@1', 'peer@1', 'tax@3']);
        // Nothing refers to the copy, and a fresh clone installs from the lock file.
        await type(`cd ${root}`, `if grep -rlF .coterie-change/_ .; then exit 1; fi`);
        await type('rm -rf node_modules', `cd ${root}`, 'rm -rf node_modules', frozen);
        assert.deepEqual(pluginsOf(project), ['dependent@1', 'peer@1', 'tax@3']);
      });

    it(`${manager}: refuses a plugin that needs a package of ours which the project lacks`, async () => {
      const { type } = place(manager, false);
      await type('echo {} >package.json', `${name} install`);
      await assert.rejects(
        type(`${COTERIE} plugins add @acme/needs-host`),
        /coterie-is-not-in|depends on coterie/,
      );
      await assert.rejects(type(`${COTERIE} plugins add @acme/needs-other`), /COTERIE_E_INSTALL.*has failed/);
    });
  }

  for (const manager of ['npm 9.2', 'pnpm', 'yarn 4'] as const)
    it(`${manager}: adds to a workspace's program with the package coterie`, async () => {
      const { project, type } = place(manager, true);
      const json = { name: 'app', version: '1.0.0', dependencies: { coterie: `file:${releaseTarball()}` } };
      const options = {
        cluster: 'one',
        members: [`127.0.0.1:${await freeUdpPort()}`],
        key: false,
        runDir: false,
        engines: ['@acme/tax'],
      };
      writeFileSync(join(project, 'package.json'), JSON.stringify(json));
      writeFileSync(
        join(project, 'app.mjs'),
        `import { join } from 'coterie';\nawait (await join(${JSON.stringify(options)})).close();`,
      );
      const { name, frozen } = MANAGERS[manager];
      assert.doesNotMatch(
        await type(`${name} install`, 'coterie plugins add @acme/tax@1', 'node app.mjs 2>&1', frozen),
        /COTERIE_/,
      );
    });

  for (const [manager, version] of [
    ['npm 9.2', '0.1.0'],
    ['pnpm', 'workspace:*'],
  ] as const)
    it(`${manager}: builds a generated engine, and adds it to a daemon of the same workspace`, async () => {
      const { root, project, type } = place(manager, true);
      const { name } = MANAGERS[manager];
      await type(
        `${COTERIE} generate daemon my-daemon --directory .`,
        `${COTERIE} generate engine @acme/limiter --directory ../limiter`,
      );
      writeFileSync(join(project, 'corosync.conf'), configuration(await freeUdpPort()));
      await type(`cd ${root}`, `${name} install`, 'cd apps/limiter', `${name} run build`);
      assert.doesNotMatch(
        await type(`coterie plugins add '@acme/limiter@${version}'`, `${name} test 2>&1`),
        /COTERIE_/,
      );
      assert.deepEqual(pluginsOf(project), ['limiter@0']);
    });

  it("yarn 4: names the setting that turns Plug'n'Play off", async () => {
    const { type } = place('yarn 4', false);
    await type(
      'rm .yarnrc.yml',
      `${COTERIE} generate daemon my-daemon --directory .`,
      'yarn install --mode=skip-build',
    );
    for (const command of ['yarn coterie plugins add @acme/tax', 'yarn coteried -t -c corosync.conf'])
      await assert.rejects(type(command), /nodeLinker: node-modules/);
  });

  it('a daemon that 0.1.4 has generated installs with npm 11, and is upgraded with npm 9.2', async () => {
    const { project, type } = place('npm 11', false);
    const released = await releasedProject(commitOf(releases.find(({ name }) => name === '0.1.4')!));
    await type(
      `node ${released}/packages/cli/bin/coterie.js generate daemon old --directory .`,
      'npm install @acme/tax@1',
    );
    writeFileSync(join(project, 'corosync.conf'), configuration(await freeUdpPort()));
    await assert.rejects(registry.type('npm 9.2', project, 'npm install'), /Invalid comparator/);
    await registry.type('npm 9.2', project, `${COTERIE} generate upgrade`, 'npm ci --omit=dev', 'npm test');
    assert.deepEqual(pluginsOf(project), ['dependent@1', 'peer@1', 'tax@1']);

    await assert.rejects(
      type('coterie plugins remove @coterie/transport-udp'),
      /udpu[^]*COTERIE_E_CHANGE_REFUSED/,
    );
    assert.match(
      await type('coterie plugins remove @coterie/engine-sam @coterie/store-leveldb'),
      /warning: without a store/,
    );
    assert.doesNotMatch(await type('coterie plugins --installed'), /^sam /m);
    assert.match(
      await type('coterie plugins add @coterie/engine-sam', 'coterie plugins --installed'),
      /^sam /m,
    );
  });
});
