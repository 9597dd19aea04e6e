import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeUdpPort } from '@coterie/test-support';
import { MANAGERS } from '../plugin-registry.js';
import { releaseTarball } from '../release-tarball.js';
import { setUp } from './setup.js';

describe('Plugins of a program:', function () {
  const place = setUp(this);

  for (const manager of ['npm 9.2', 'pnpm 12', 'yarn 4'] as const)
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
});
