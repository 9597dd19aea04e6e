import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hostSdk } from '@coterie/core';
import { freeUdpPort, killAll, launch, oneOf, ROOT, until } from '@coterie/test-support';
import { Release } from './release.js';

const NEXT = hostSdk().version.replace(/\d+$/, (patch) => `${Number(patch) + 1}`);

const OLD_PLUGIN = {
  'package.json': JSON.stringify({
    name: '@acme/tally',
    version: '1.0.0',
    type: 'module',
    peerDependencies: { '@coterie/sdk': '^0.1.0' },
    coterie: {
      ...{ manifest: 1, kind: 'engine', name: 'tally', entry: './engine.js', sdk: '^0.1.0' },
      service: { number: 2000, wire: { min: 1, max: 1 } },
    },
  }),
  'engine.js': `import { defineEngine, table } from '@coterie/sdk/define';
export const { plugin } = defineEngine({
  name: 'tally', service: 2000, durable: false, tables: { sums: table() }, commands: { add: ({ sums }, n) => sums.set('', (sums.get('') ?? 0) + n).get('') },
});`,
};

describe('npm version patch, with npm run release,', function () {
  this.timeout(900_000);
  let release: Release;
  before(async () => (release = await Release.publish()));
  after(() => release?.remove());

  it('commits and tags the version, with its heading in the changelog and a lock file that fits', async () => {
    const said = await release.type(release.clone, 'git describe --dirty; git log -1 --format=%s');
    assert.equal(said, `v${NEXT}\nRelease ${NEXT}\n`);
    assert.ok(readFileSync(join(release.clone, 'CHANGELOG.md'), 'utf8').includes(`\n## [${NEXT}] - `));
    await release.type(
      release.folder,
      'git clone -q clone locked; cd locked; npm ci --dry-run --offline --ignore-scripts',
    );
  });

  it('pins the release in that commit, and the new version opens the pins', async () => {
    const changed = await release.type(release.clone, 'git show --format= --name-only -- test');
    const pins = ['stored.gz', 'stored.json', 'web.gz'].map((file) => `pins/${NEXT}/${file}`);
    assert.deepEqual(
      changed.trim().split('\n'),
      [...pins, 'releases.json'].map((path) => `test/released/${path}`),
    );
    const mocha = `node_modules/.bin/mocha --no-config --exit test/dist-test/released/stored.long.test.js -f 'release ${NEXT} '`;
    assert.match(
      await release.type(
        release.clone,
        `${mocha} >report.log || { cat report.log >&2; false; }; cat report.log`,
      ),
      /opens from its backup[^]* 7 passing/,
    );
  });

  it('refuses versions outside the range of existing plugins, and changes nothing', async () => {
    for (const version of ['minor', 'prerelease', '0.1.0'])
      await assert.rejects(release.type(release.clone, `npm version ${version}`), /need a later 0\.1\.N/);
    assert.equal(await release.type(release.clone, 'git describe --dirty'), `v${NEXT}\n`);
  });

  it('refuses a further release until the tests upgrade from this one', async () => {
    await assert.rejects(release.type(release.clone, 'npm version patch'), /Move "isPrevious"/);
    assert.equal(await release.type(release.clone, 'git describe --dirty'), `v${NEXT}\n`);
  });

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

  oneOf('uses of a publication', (variant) => {
    variant('gives a program and a generated plugin one SDK, without vendor/', async () => {
      const [app, plugin] = [join(release.empty, 'app'), join(release.empty, 'limiter')];
      await release.type(
        release.empty,
        `npm_config_omit_lockfile_registry_resolved=true npm create --yes coterie engine limiter
      cd limiter; npm install; npm run build; npm publish --registry ${release.registry.url}
      mkdir ../app; cd ../app; echo {} >package.json; npm install coterie`,
      );
      const coterie = 'node node_modules/coterie/bin/coterie.js';
      const plugins = await release.type(
        app,
        `${coterie} plugins add limiter; ${coterie} plugins --installed`,
      );
      assert.match(plugins, /^locks +engine/m);
      assert.doesNotMatch(plugins, /COTERIE_/);
      const options = {
        cluster: 'one',
        members: [`127.0.0.1:${await freeUdpPort()}`],
        key: false,
        folder: false,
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

    variant('gives a daemon that tells its version, and installs and runs a plugin for ^0.1.0', async () => {
      const [plugin, daemon] = [join(release.empty, 'tally'), join(release.empty, 'my-daemon')];
      mkdirSync(plugin);
      for (const [name, text] of Object.entries(OLD_PLUGIN)) writeFileSync(join(plugin, name), text);
      await release.type(plugin, 'npm publish');
      await release.type(release.empty, 'npx --yes create-coterie daemon my-daemon');
      await release.type(daemon, 'npm install --strict-peer-deps @acme/tally');
      const coterie = (args: string) =>
        release.type(daemon, `COTERIE_RUN_DIR=$PWD/run node_modules/.bin/coterie ${args}`);
      assert.equal(await release.type(daemon, 'npx coteried --version'), `${NEXT}\n`);
      assert.equal((await coterie('--version')).split(' ')[0], `@coterie/cli/${NEXT}`);
      assert.deepEqual(JSON.parse(await coterie('plugins --installed --json')).problems, []);

      const node = `node {\nnodeid: 1\nring0_addr: 127.0.0.1\nring0_port: ${await freeUdpPort()}\n}`;
      writeFileSync(
        join(daemon, 'one.conf'),
        `totem {\nversion: 2\ncluster_name: next\ncrypto_cipher: none\n}\nnodelist {\n${node}\n}\nquorum {\nprovider: corosync_votequorum\n}\n`,
      );
      const log = join(daemon, 'log');
      const logged = () => readFileSync(log, 'utf8');
      const places = [
        '-c',
        'one.conf',
        '--run-dir',
        join(daemon, 'run'),
        '--state-dir',
        join(daemon, 'state'),
      ];
      const child = launch(['node_modules/.bin/coteried', '-f', ...places], { cwd: daemon, log });
      try {
        await until(() => logged().includes('ready for clients'), logged, 60_000);
        assert.equal(await coterie('call tally add 5'), '5\n');
        assert.deepEqual(JSON.parse(await coterie('status --json')).versions, { 1: NEXT });
      } finally {
        await killAll([child]);
      }
    });
  });
});
