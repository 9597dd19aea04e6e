import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { freeUdpPort, rotate } from '@coterie/test-support';
import { files, text } from '@coterie/test-support/sources';
import { documentedImports } from './documented-imports.js';
import { packHello } from './hello-plugin.js';
import { releaseTarball } from '@coterie/test-support/projects/release-tarball';
import { User } from './user.js';

const ENGINE = `import { defineEngine, table } from 'coterie';
export const tally = defineEngine({
  name: 'tally',
  durable: true,
  tables: { sums: table() },
  commands: { add: ({ sums }) => sums.set('all', (sums.get('all') ?? 0) + 1).get('all') },
});`;

/** For each package manager: the command that adds the package, the one that repeats that from the lock file, and its own package. */
const MANAGERS = {
  npm: ['npm install', 'npm ci --omit=dev', ''],
  pnpm: ['pnpm add', 'pnpm install --prod --frozen-lockfile', 'pnpm@10'],
  yarn: ['yarn add', 'yarn install --production --frozen-lockfile', 'yarn@1'],
} as const;

describe('The package coterie, installed without scripts', function () {
  this.timeout(600_000);
  const requests: string[] = [];
  let registry: Server;
  let user: User;
  let tarball: string;
  let plugin: string;

  before(async () => {
    user = new User();
    tarball = join(user.home, 'coterie.tgz');
    cpSync(releaseTarball(), tarball);
    await user.type(
      user.folder('unpacked'),
      `mkdir node_modules; tar xzf ${tarball}; mv package node_modules/coterie`,
    );
    plugin = await packHello(user);
    registry = createServer((request, response) => {
      requests.push(request.url!);
      response.writeHead(404).end();
    }).listen(0, '127.0.0.1');
    await once(registry, 'listening');
  });

  after(() => {
    registry.close();
    user.remove();
  });

  for (const [manager, [add, again, tool]] of rotate('the tarball', Object.entries(MANAGERS))) {
    it(`works from the tarball with ${manager}, which asks no registry`, async () => {
      const project = user.folder(manager);
      if (tool !== '') await user.type(user.home, `npm install --prefix tools --ignore-scripts ${tool}`);
      const url = `http://127.0.0.1:${(registry.address() as AddressInfo).port}/`;
      const offline = [
        `export PATH=${user.home}/tools/node_modules/.bin:$PATH npm_config_registry=${url} YARN_REGISTRY=${url}`,
        'export npm_config_audit=false npm_config_update_notifier=false YARN_DISABLE_SELF_UPDATE_CHECK=true',
      ];
      await user.type(
        project,
        ...offline,
        `echo '{ "private": true, "type": "module" }' >package.json`,
        `cp ${tarball} .`,
        `${add} --ignore-scripts ./coterie.tgz`,
        'rm -r node_modules',
        `${again} --ignore-scripts`,
      );
      assert.deepEqual(requests.splice(0), []);

      const options = `cluster: 'one', members: ['127.0.0.1:${await freeUdpPort()}'], key: false, folder: 'data'`;
      writeFileSync(join(project, 'imports.js'), documentedImports());
      writeFileSync(join(project, 'tally.js'), ENGINE);
      writeFileSync(
        join(project, 'app.js'),
        `import { join } from 'coterie';
import { tally } from './tally.js';
const member = await join({ ${options}, engines: [tally] });
console.log(await member.use(tally).add());
await member.close();`,
      );
      assert.equal(
        await user.type(project, 'node imports.js', 'node app.js 2>&1', 'node app.js 2>&1'),
        '1\n2\n',
      );
      const keeper =
        "import('coterie/sdk/client').then((sdk) => console.log(new sdk.SystemProcesses({}).keeperProblem()))";
      assert.equal(await user.type(project, `node -e "${keeper}"`), 'undefined\n');
      const plugins = await user.type(project, 'node_modules/.bin/coterie plugins --installed');
      assert.match(plugins, /^locks +engine/m);
      assert.doesNotMatch(plugins, /COTERIE_/);
      assert.match(await user.type(project, 'node_modules/.bin/coteried -v'), /\d+\.\d+\.\d+/);

      await user.type(project, ...offline, `node_modules/.bin/coterie plugins add ${plugin}`);
      assert.deepEqual(requests.splice(0), []);
      const app = readFileSync(join(project, 'app.js'), 'utf8');
      writeFileSync(join(project, 'app.js'), app.replace('[tally]', "[tally, 'hello']"));
      assert.equal(await user.type(project, 'node app.js 2>&1'), 'hello\n3\n');
    });
  }

  it('runs a cluster and the generator from the tarball, also outside of a project', async () => {
    const coterie = join(user.home, 'unpacked/node_modules/coterie/dist/bin/coterie.js');
    const empty = user.folder('empty');
    assert.match(await user.type(empty, `${coterie} dev --exit-after-demo`), /the same order everywhere/);
    await user.type(empty, `${coterie} generate engine limiter --yes`);
    assert.ok(readdirSync(join(empty, 'limiter/vendor')).some((name) => name.startsWith('coterie-sdk-')));
  });

  it('stays small', async () => {
    const sizes = await user.type(user.home, "find unpacked/node_modules/coterie -type f -printf '%s '");
    const all = sizes.trim().split(' ').map(Number);
    const bytes = all.reduce((sum, size) => sum + size);
    assert.ok(all.length < 5000 && bytes < 30e6, `${bytes} bytes in ${all.length} files`);
  });

  it('has the pages that its messages cite', () => {
    const installed = join(user.home, 'unpacked/node_modules/coterie');
    const cited = files(/^packages\/[^/]+\/src\//).flatMap(
      (path) => text(path).match(/docs\/[\w/-]+\.md/g) ?? [],
    );
    assert.ok(cited.length > 10);
    assert.deepEqual(
      cited.filter((page) => !existsSync(join(installed, page))),
      [],
    );
  });

  it('has source maps, which lead a stack trace to the sources', async () => {
    const program = `import('coterie').then(({ defineEngine }) => defineEngine({})).catch(({ stack }) => console.log(stack))`;
    const stack = await user.type(join(user.home, 'unpacked'), `node --enable-source-maps -e "${program}"`);
    assert.match(stack, /define\/src\/definition\/version\.ts:\d+/);
  });
});
