import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeUdpPort, oneOf } from '@coterie/test-support';
import { minimalConf } from '@coterie/test-support/cluster/corosync-conf';
import { COTERIE, MANAGERS, pluginsOf, type Manager } from '../plugin-registry.js';
import { setUp } from './setup.js';

const managers = Object.keys(MANAGERS) as Manager[];

describe('Plugins with', function () {
  const place = setUp(this);

  oneOf('changes of plugins', (variant) => {
    for (const manager of managers)
      for (const isWorkspace of [false, true])
        variant(
          `${manager} ${isWorkspace ? 'in a workspace' : 'alone'}: generates, adds, upgrades and removes`,
          async () => {
            const { name, frozen } = MANAGERS[manager];
            const { registry, root, project, type } = place(manager, isWorkspace);
            const local = registry.publish('local', '1.0.0', { scripts: { postinstall: 'exit 1' } });
            await type(`${COTERIE} generate daemon my-daemon --directory .`, `cd ${root}`, `${name} install`);
            writeFileSync(join(project, 'corosync.conf'), minimalConf(await freeUdpPort()));
            assert.doesNotMatch(
              await type(`coterie plugins add --ignore-scripts @acme/tax@1 ${local}`),
              /COTERIE_/,
            );
            assert.deepEqual(pluginsOf(project), ['dependent@1', 'local@1', 'peer@1', 'tax@1']);

            // A copy of the project on another machine has only what is inside it.
            await type(
              `rm ${local}`,
              'rm -rf node_modules',
              `cd ${root}`,
              'rm -rf node_modules',
              `${frozen} ${manager === 'yarn 4' ? '--mode=skip-build' : '--ignore-scripts'}`,
            );
            assert.deepEqual(pluginsOf(project), ['dependent@1', 'local@1', 'peer@1', 'tax@1']);

            // After the commit point, the daemon and the next command have to run from an interrupted change.
            const upgrade = 'coterie plugins add --ignore-scripts @acme/tax@3';
            await type(isWorkspace ? registry.killedAt('rename.*/current$', upgrade) : upgrade);
            const check = /^ExecReload=(.*)/m.exec(
              readFileSync(join(project, 'my-daemon.service'), 'utf8'),
            )![1]!;
            assert.equal(await type(`${check} 2>&1`), `${project}/corosync.conf: no errors\n`);
            assert.deepEqual(pluginsOf(project), ['dependent@1', 'local@1', 'peer@1', 'tax@3']);

            await type('coterie plugins remove --ignore-scripts @acme/local');
            assert.deepEqual(pluginsOf(project), ['dependent@1', 'peer@1', 'tax@3']);
            // Nothing refers to the copy, and a fresh clone installs from the lock file.
            await type(`cd ${root}`, `if grep -rlF .coterie-change/_ .; then exit 1; fi`);
            await type('rm -rf node_modules', `cd ${root}`, 'rm -rf node_modules', frozen);
            assert.deepEqual(pluginsOf(project), ['dependent@1', 'peer@1', 'tax@3']);
          },
        );
  });

  oneOf('missing packages', (variant) => {
    for (const manager of managers)
      variant(
        `${manager} refuses a plugin that needs a package of ours which the project lacks`,
        async () => {
          const { registry, type } = place(manager, false);
          registry.publish('needs-host', '1.0.0', { dependencies: { coterie: '*' }, peerDependencies: {} });
          registry.publish('needs-other', '1.0.0', {
            dependencies: { '@coterie/other': '*' },
            peerDependencies: {},
          });
          await type('echo {} >package.json', `${MANAGERS[manager].name} install`);
          await assert.rejects(
            type(`${COTERIE} plugins add @acme/needs-host`),
            /coterie-is-not-in|depends on coterie/,
          );
          await assert.rejects(
            type(`${COTERIE} plugins add @acme/needs-other`),
            /COTERIE_E_INSTALL.*has failed/,
          );
        },
      );
  });
});
