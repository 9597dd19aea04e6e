import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeUdpPort, oneOf } from '@coterie/test-support';
import { minimalConf } from '@coterie/test-support/cluster/corosync-conf';
import { releasedProject } from '@coterie/test-support/projects/released';
import { COTERIE, MANAGERS, pluginCode, pluginsOf } from '../plugin-registry.js';
import { releaseTarball } from '@coterie/test-support/projects/release-tarball';
import { setUp } from './setup.js';

describe('Plugins with install scripts, in workspaces and across an upgrade:', function () {
  const place = setUp(this);

  oneOf('special cases of package managers', (variant) => {
    for (const [manager, isWorkspace] of [
      ['npm 12', false],
      ['npm 12', true],
      ['pnpm 10', false],
      ['pnpm 12', true],
    ] as const)
      variant(
        `an install script runs with ${manager}${isWorkspace ? ' in a workspace' : ''} after the approval that the refusal names`,
        async () => {
          const { registry, root, project, type } = place(manager, isWorkspace);
          const { name } = MANAGERS[manager];
          const [, tarball] = ['remote', 'local'].map((plugin) =>
            registry.publish(
              plugin,
              '1.0.0',
              { scripts: { postinstall: 'touch built.js' } },
              `import './built.js';\n${pluginCode(plugin)}`,
            ),
          );
          await type(`${COTERIE} generate daemon my-daemon --directory .`, `${name} install`);
          const add = `coterie plugins add @acme/remote ${tarball}`;
          const refusal = await type(add).catch(String);
          const entries = /blocked install scripts\. .* add (.*) to "allow/.exec(refusal)?.[1];
          assert.ok(entries, refusal);
          assert.equal(refusal.includes("of the workspace's root"), isWorkspace && name === 'npm');
          const [file, before, after] =
            name === 'npm'
              ? ['package.json', '{', `{ "allowScripts": { ${entries} },`]
              : [
                  'pnpm-workspace.yaml',
                  'allowBuilds:',
                  ['allowBuilds:', ...entries.split(', ')].join('\n  '),
                ];
          writeFileSync(join(root, file), readFileSync(join(root, file), 'utf8').replace(before, after));
          await type(add);
          assert.deepEqual(pluginsOf(project), ['local@1', 'remote@1']);
        },
      );

    for (const manager of ['npm 9.2', 'pnpm 12', 'yarn 4'] as const)
      variant(`${manager}: adds to a workspace's program with the package coterie`, async () => {
        const { project, type } = place(manager, true);
        const json = { name: 'app', version: '1.0.0', dependencies: { coterie: `file:${releaseTarball()}` } };
        const options = {
          cluster: 'one',
          members: [`127.0.0.1:${await freeUdpPort()}`],
          key: false,
          folder: false,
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
      ['pnpm 12', 'workspace:*'],
    ] as const)
      variant(
        `${manager}: builds a generated engine, and adds it to a daemon of the same workspace`,
        async () => {
          const { root, project, type } = place(manager, true);
          const { name } = MANAGERS[manager];
          await type(
            `${COTERIE} generate daemon my-daemon --directory .`,
            `${COTERIE} generate engine @acme/limiter --directory ../limiter`,
          );
          writeFileSync(join(project, 'corosync.conf'), minimalConf(await freeUdpPort()));
          await type(`cd ${root}`, `${name} install`, 'cd apps/limiter', `${name} run build`);
          assert.doesNotMatch(
            await type(`coterie plugins add '@acme/limiter@${version}'`, `${name} test 2>&1`),
            /COTERIE_/,
          );
          assert.deepEqual(pluginsOf(project), ['limiter@0']);
        },
      );

    variant("yarn 4: names the setting that turns Plug'n'Play off", async () => {
      const { type } = place('yarn 4', false);
      await type(
        'rm .yarnrc.yml',
        `${COTERIE} generate daemon my-daemon --directory .`,
        'yarn install --mode=skip-build',
      );
      for (const command of ['yarn coterie plugins add @acme/tax', 'yarn coteried -t -c corosync.conf'])
        await assert.rejects(type(command), /nodeLinker: node-modules/);
    });

    variant(
      'a daemon that the previous release has generated installs with npm 12, and is upgraded with npm 9.2',
      async () => {
        const { registry, project, type } = place('npm 12', false);
        const released = await releasedProject();
        await type(
          `node ${released}/packages/cli/bin/coterie.js generate daemon old --directory .`,
          'npm install @acme/tax@1',
        );
        writeFileSync(join(project, 'corosync.conf'), minimalConf(await freeUdpPort()));
        await registry.type(
          'npm 9.2',
          project,
          `${COTERIE} generate upgrade`,
          'npm ci --omit=dev',
          'npm test',
        );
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
      },
    );
  });
});
