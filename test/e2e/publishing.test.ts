import assert from 'node:assert/strict';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeUdpPort, ROOT } from '@coterie/test-support';
import { Release } from './release.js';

describe('npm run release', function () {
  this.timeout(900_000);
  let release: Release;
  before(async () => (release = await Release.publish()));
  after(() => release?.remove());

  it('publishes coterie and all packages with public access, and nothing twice', async () => {
    const { registry, clone } = release;
    const names = readdirSync(join(ROOT, 'packages')).map((name) =>
      name === 'create-coterie' ? name : `@coterie/${name}`,
    );
    assert.deepEqual(registry.public, new Set(['coterie', ...names]));
    registry.public.clear();
    await release.type(clone, `NX_DAEMON=false npm run release -- --registry ${registry.url}`);
    assert.equal(registry.public.size, 0);
  });

  it('gives a program and a generated plugin one SDK, without vendor/', async () => {
    const [app, plugin] = [join(release.empty, 'app'), join(release.empty, 'limiter')];
    await release.type(
      release.empty,
      `npm_config_omit_lockfile_registry_resolved=true npm create --yes coterie engine limiter
      cd limiter; npm install; npm run build; npm publish --registry ${release.registry.url}
      mkdir ../app; cd ../app; echo {} >package.json; npm install coterie`,
    );
    const coterie = 'node node_modules/coterie/bin/coterie.js';
    const plugins = await release.type(app, `${coterie} plugins add limiter; ${coterie} plugins --installed`);
    assert.match(plugins, /^locks +engine/m);
    assert.doesNotMatch(plugins, /COTERIE_/);
    const options = {
      cluster: 'one',
      members: [`127.0.0.1:${await freeUdpPort()}`],
      key: false,
      runDir: false,
      engines: ['limiter'],
    };
    writeFileSync(
      join(app, 'app.mjs'),
      `import { join } from 'coterie';
      import 'coterie/testkit';
      import { limiter } from 'limiter';
      const member = await join(${JSON.stringify(options)});
      console.log(await member.use(limiter).take('ann', 1, 1000));
      await member.close();`,
    );
    assert.equal(await release.type(app, 'node app.mjs'), 'true\n');
    for (const project of [app, plugin]) assert.ok(!existsSync(join(project, 'vendor')), project);
  });
});
