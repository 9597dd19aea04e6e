import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeUdpPort } from '@coterie/test-support';
import { minimalConf } from '@coterie/test-support/cluster/corosync-conf';
import { COTERIE, MANAGERS, pluginsOf } from '../plugin-registry.js';
import { setUp } from './setup.js';

describe('Plugins of a workspace:', function () {
  const place = setUp(this);

  for (const [manager, version] of [
    ['npm 9.2', '0.1.0'],
    ['pnpm 12', 'workspace:*'],
  ] as const)
    it(`${manager}: builds a generated engine, and adds it to a daemon of the same workspace`, async () => {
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
});
