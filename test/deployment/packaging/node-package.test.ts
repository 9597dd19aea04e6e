import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { describeWith, program, ROOT, temporaryFolder } from '@coterie/test-support';

const INSTALL = `import('./packaging/coterie-node/package.mjs').then(({ default: { install, version } }) => {
  install(process.argv[1], { architecture: 'x64' });
  console.log(version);
})`;

describeWith(['curl', 'micromamba'].map(program), 'The package coterie-node', function () {
  this.timeout(600_000);
  let folder: string;
  beforeEach(() => (folder = temporaryFolder('coterie-node-package-')));
  afterEach(() => rmSync(folder, { recursive: true }));

  const install = (env: object) =>
    promisify(execFile)(process.execPath, ['-e', INSTALL, folder], {
      cwd: ROOT,
      env: { ...process.env, ...env },
    });

  it('refuses a binary with another hash', async () => {
    const mirror = createServer(({ url }, response) => {
      const name = basename(url!, '.tar.gz');
      mkdirSync(join(folder, name, 'bin'), { recursive: true });
      for (const file of ['bin/node', 'LICENSE']) writeFileSync(join(folder, name, file), 'other');
      response.end(execFileSync('tar', ['cz', '-C', folder, name]));
    }).listen(0, '127.0.0.1');
    await once(mirror, 'listening');
    const NODEJS_ORG_MIRROR = `http://127.0.0.1:${(mirror.address() as AddressInfo).port}`;
    await assert.rejects(
      install({ COTERIE_NODE_SOURCE: 'nodejs.org', NODEJS_ORG_MIRROR }).finally(() => mirror.close()),
      /has the SHA-256 \w{64} instead of/,
    );
    assert.ok(!existsSync(join(folder, 'usr')));
  });

  it('runs from conda-forge, and names that source', async () => {
    const { stdout: version } = await install({ COTERIE_NODE_SOURCE: 'conda-forge' });
    const node = join(folder, 'usr/lib/coterie/bin/node');
    assert.equal(execFileSync(node, ['-p', 'process.versions.node'], { encoding: 'utf8' }), version);
    const read = (path: string): string => readFileSync(join(folder, 'usr', path), 'latin1');
    assert.ok(read('lib/coterie/lib/libcrypto.so.3').includes('OPENSSLDIR: "/usr/lib/coterie/ssl"'));
    assert.match(read('share/doc/coterie-node/copyright'), /conda-forge\/linux-64\/nodejs-/);
    assert.match(read('share/doc/coterie-node/nodejs/LICENSE'), /Node\.js contributors/);
  });
});
