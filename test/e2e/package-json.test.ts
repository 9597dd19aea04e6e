import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { freeUdpPort } from '@coterie/test-support';
import { joining, MemberProject } from '@coterie/test-support/members/member-program';
import { text } from '@coterie/test-support/sources';

const CONFIGURATION = `
totem {
  version: 2
  transport: udpu
  cluster_name: test
  crypto_cipher: none
}
nodelist {
  node {
    ring0_addr: 127.0.0.1
    nodeid: 1
  }
}`;
const dependencies = { '@coterie/transport-udp': '*', billing: '*', shop: '*' };
const VERSIONS = /shop: it needs tax \^1.4.0, but gets 1.0.0 .*billing asks for \^1.0.0/;

describe('The package.json of a real project with CommonJS plugins', function () {
  this.timeout(120_000);
  let outer: MemberProject;
  let app: string;

  function write(path: string, content: string | object): void {
    mkdirSync(dirname(join(app, path)), { recursive: true });
    writeFileSync(join(app, path), typeof content === 'string' ? content : JSON.stringify(content));
  }

  function install(path: string, needs: object = {}, version = '1.0.0'): void {
    const name = basename(path);
    const coterie = { manifest: 1, kind: 'service', name, entry: './plugin.js', sdk: '^0.1.0' };
    write(`node_modules/${path}/package.json`, { name, version, dependencies: needs, coterie });
    write(
      `node_modules/${path}/plugin.js`,
      `const { definePlugin, provide, token } = require('@coterie/sdk');
      const plugin = definePlugin({ provides: [provide(token('${name}'), { useValue: 1 })] });
      module.exports = { Token: token('${name}'), plugin };`,
    );
  }

  async function check(exitCode: number): Promise<string> {
    const places = ['--project', app, '-c', join(app, 'corosync.conf'), '--state-dir', join(app, 'state')];
    const daemon = outer.run(process.execPath, 'node_modules/@coterie/core/bin/coteried.js', '-t', ...places);
    assert.equal(await daemon.ended(), exitCode, daemon.said);
    return daemon.said;
  }

  beforeEach(() => {
    outer = new MemberProject();
    app = join(outer.folder, 'app');
    write('corosync.conf', CONFIGURATION);
    install('tax', {}, '1.4.2');
    install('billing/node_modules/tax');
    install('billing', { tax: '^1.0.0' });
    install('shop', { tax: '^1.4.0' });
  });
  afterEach(() => outer.remove());

  it('gets its warnings from coteried -t', async () => {
    write('package.json', { dependencies, coterie: { replaces: {} } });
    const said = await check(0);
    assert.match(said, VERSIONS);
    assert.match(said, /^warning: .*Did you mean "replace"\? \[COTERIE_W_PACKAGE_JSON\]$/m);
  });

  it('gets them from a member', async () => {
    write('package.json', { dependencies: { tax: '^1.2.0' }, coterie: { replace: { billing: 'shop' } } });
    const members = [`127.0.0.1:${await freeUdpPort()}`];
    const options = { members, engines: ['billing', 'shop'], replace: { tux: 'shop' } };
    const program = outer.start(`process.chdir('app'); ${joining(options)} await member.close();`);
    assert.equal(await program.ended(), 0, program.said);
    for (const warning of [VERSIONS, /app: it needs tax \^1.2.0/, /"tux".*mean "tax"/, /only for daemons/])
      assert.match(program.said, warning);
  });

  it('gets the position of a trailing comma, and no other error', async () => {
    write('package.json', `{\n"dependencies": ${JSON.stringify(dependencies)},\n}`);
    assert.match(await check(4), /^error: .*not valid JSON: .* at position \d+.* \[COTERIE_E_PROJECT\]\n$/);
    for (const command of [['generate', 'upgrade'], ['dev']])
      assert.match((await outer.coterie(...command, app)).said, /not\W+valid\W+JSON/);
  });

  it('gets its choices from the build arguments of the image', async () => {
    const file = text('packaging/container/plugins.Containerfile').replaceAll('\\\n', '');
    const step = /^ARG REPLACE\nARG PROVIDERS\nRUN (.*)/m.exec(file)![1]!;
    const build = (args: object): unknown =>
      execFileSync('sh', ['-c', step], { cwd: app, env: { ...process.env, ...args }, stdio: 'pipe' });
    write('package.json', { dependencies });
    build({ REPLACE: 'shop=billing @acme/old.js=tax', PROVIDERS: 'tax=tax' });
    assert.deepEqual(JSON.parse(readFileSync(join(app, 'package.json'), 'utf8')), {
      dependencies,
      coterie: { replace: { shop: 'billing', '@acme/old.js': 'tax' }, providers: { tax: 'tax' } },
    });
    assert.doesNotMatch(await check(0), VERSIONS);
    assert.throws(() => build({ REPLACE: 'shop' }), /replace: shop is not NAME=PACKAGE/);
  });
});
