import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withLocalDependencies } from '../dist/install/local-dependencies.js';
import { packageJsonIn, requestOf } from '../dist/install/requests.js';
import { tarballOf, unpack, type PackedFile } from '../dist/pack.js';

describe('The local dependencies of an added tarball', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-local-'));
    writeFileSync(join(folder, 'package.json'), '{}');
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function pack(name: string, keys: object = {}, files: readonly PackedFile[] = []): string {
    const path = join(folder, name, `${name}-1.0.0.tgz`);
    const data = Buffer.from(JSON.stringify({ name, version: '1.0.0', ...keys }));
    mkdirSync(join(folder, name), { recursive: true });
    writeFileSync(path, tarballOf([{ path: 'package.json', data }, ...files]));
    return path;
  }
  const requestsFor = (path: string) => withLocalDependencies([requestOf(path, folder)], folder).requests;
  const file = (path: string, isExecutable = false): PackedFile => ({
    path,
    data: Buffer.from(path),
    isExecutable,
  });

  it('become optional peers in a copy that has the same other files', () => {
    pack('tax');
    const files = [file('bin/run', true), file(`dist/${'long'.repeat(40)}.js`)];
    const dependencies = { tax: 'file:../tax/tax-1.0.0.tgz', other: '^1.0.0' };
    const [prices, tax] = requestsFor(pack('prices', { dependencies }, files));
    assert.deepEqual([tax!.name, tax!.repacked], ['tax', undefined]);
    const copy = join(folder, 'copy.tgz');
    writeFileSync(copy, prices!.repacked!);
    assert.deepEqual(unpack(copy).slice(1), files);
    assert.deepEqual(packageJsonIn(copy), {
      name: 'prices',
      version: '1.0.0',
      dependencies: { other: '^1.0.0' },
      peerDependencies: { tax: '*' },
      peerDependenciesMeta: { tax: { optional: true } },
    });
  });

  it('stay as they are if the package manager can find them', () => {
    const dependencies = {
      shipped: 'file:vendor/shipped.tgz',
      inner: './lib/inner',
      bundled: 'file:../bundled',
      absolute: 'file:/srv/absolute.tgz',
      '@coterie/sdk': 'file:vendor/coterie-sdk-0.1.10.tgz',
    };
    const files = ['vendor/shipped.tgz', 'lib/inner/package.json', 'node_modules/bundled/package.json'];
    const path = pack(
      'prices',
      { dependencies },
      files.map((each) => file(each)),
    );
    assert.deepEqual(requestsFor(path), [requestOf(path, folder)]);
  });

  it('may form a cycle', () => {
    pack('tax', { peerDependencies: { prices: 'file:../prices/prices-1.0.0.tgz' } });
    const requests = requestsFor(pack('prices', { dependencies: { tax: '../tax/tax-1.0.0.tgz' } }));
    assert.deepEqual(
      requests.map(({ name, repacked }) => [name, repacked !== undefined]),
      [
        ['prices', true],
        ['tax', true],
      ],
    );
  });

  it('are not taken from a folder, from the tarball of another package, or from that of an engine', () => {
    pack('other');
    pack('tax', { coterie: { kind: 'engine' } });
    for (const [path, message] of [
      ['../tax', /is no tarball of that package/],
      ['../other/other-1.0.0.tgz', /is no tarball of that package/],
      ['../tax/tax-1.0.0.tgz', /would then run on this node/],
    ] as const)
      assert.throws(() => requestsFor(pack('prices', { dependencies: { tax: `file:${path}` } })), {
        code: 'COTERIE_E_INSTALL',
        message,
      });
  });
});
