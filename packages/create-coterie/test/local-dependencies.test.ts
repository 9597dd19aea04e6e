import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { withLocalDependencies } from '../dist/install/local-dependencies.js';
import { PackageManager } from '../dist/install/package-manager.js';
import { addPlugins } from '../dist/install/plugins.js';
import { packageJsonIn, requestOf } from '../dist/install/requests.js';
import { vendorTarball } from '../dist/install/vendor-tarball.js';
import { editPackageJson } from '../dist/package-json.js';
import { tarballOf, unpack, type PackedFile } from '../dist/pack.js';

describe('The local dependencies of an added tarball', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-local-'));
    writeFileSync(join(folder, 'package.json'), '{}');
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function pack(
    name: string,
    keys: { version?: string; [key: string]: unknown } = {},
    files: readonly PackedFile[] = [],
  ): string {
    const path = join(folder, name, `${name}-${keys.version ?? '1.0.0'}.tgz`);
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
      coterieLibraries: { tax: '1.0.0' },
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

  describe('if the project has another version', () => {
    const SERVICE = { coterie: { kind: 'service' } };
    const money = (version: string, keys: object = {}): string => pack('money', { version, ...keys });
    const plugin = (name: string, version: string): string =>
      pack(name, { ...SERVICE, dependencies: { money: `file:../money/money-${version}.tgz` } });
    const list = (name: string, spec: string): void =>
      editPackageJson(folder, (json) => void ((json.dependencies ??= {})[name] = spec));

    /** Lists the packages in the project as a package manager would. Returns the versions of `money` among them. */
    function add(...paths: string[]): string[] {
      const given = paths.map((path) => requestOf(path, folder));
      const { requests } = withLocalDependencies(given, folder);
      for (const each of requests) list(each.name!, vendorTarball(each, folder).slice(each.name!.length + 1));
      return requests.flatMap(({ name, path }) => (name === 'money' ? packageJsonIn(path!)!.version : []));
    }

    it('get the version of a library that the plugin names, also an earlier one or a prerelease', () => {
      for (const version of ['1.0.0', '1.1.0-rc.1', '2.0.0', '1.0.0']) {
        money(version);
        assert.deepEqual(add(plugin('tax', version)), [version]);
      }
      assert.deepEqual(add(plugin('prices', '1.0.0')), []);
    });

    it('take that version from the tarball, or from its name if the path leads nowhere', () => {
      const path = money('1.1.0-rc.1');
      add(plugin('tax', '1.1.0-rc.1'));
      rmSync(path);
      const wanting = (file: string): string[] =>
        add(pack('tax', { dependencies: { money: `file:${file}` } }));
      assert.deepEqual(wanting('../money/money-1.1.0-rc.1.tgz'), []);
      assert.deepEqual(wanting('vendor/money-1.1.0-rc.1-0123abcd.tgz'), []);
      assert.throws(() => wanting('../money/money-1.1.0-rc.2.tgz'), /is no tarball of that package/);
      renameSync(money('3.0.0'), join(folder, 'money/latest.tgz'));
      assert.deepEqual(wanting('../money/latest.tgz'), ['3.0.0']);
    });

    it('are refused if two plugins name different versions of a library, until both are upgraded', () => {
      const [, second] = [money('1.0.0'), money('2.0.0')];
      const conflict = {
        code: 'COTERIE_E_INSTALL',
        message: /only one version of money.* tax needs 1\.0\.0/,
      };
      assert.throws(() => add(plugin('prices', '2.0.0'), plugin('tax', '1.0.0')), conflict);
      assert.throws(() => add(plugin('tax', '1.0.0'), second), conflict);
      add(plugin('tax', '1.0.0'));
      assert.throws(() => add(plugin('prices', '2.0.0')), conflict);
      assert.throws(() => add(plugin('prices', '2.0.0'), second), conflict);
      assert.throws(() => add(plugin('prices', '2.0.0'), plugin('tax', '1.0.0')), conflict);
      assert.deepEqual(add(plugin('prices', '2.0.0'), plugin('tax', '2.0.0')), ['2.0.0']);
    });

    it('reach the package manager through "plugins add" only if they do not conflict', () => {
      const run = mock.method(PackageManager.prototype, 'run', () => assert.fail('it has been started'));
      try {
        for (const version of ['1.0.0', '2.0.0']) money(version);
        add(plugin('tax', '1.0.0'));
        assert.throws(() => addPlugins(folder, [plugin('prices', '2.0.0')]), /only one version of money/);
        assert.throws(() => addPlugins(folder, [plugin('prices', '1.0.0')]), /it has been started/);
      } finally {
        run.mock.restore();
      }
    });

    it('replace a library of the project itself only if the command names the new one', () => {
      list('money', `file:${money('1.0.0')}`);
      const second = money('2.0.0');
      assert.throws(() => add(plugin('tax', '2.0.0')), /money 1\.0\.0, which the project itself uses/);
      assert.deepEqual(add(plugin('tax', '2.0.0'), second), ['2.0.0']);
    });

    it('do the same if an installed plugin does not say which version it needs', () => {
      add(pack('tax', { ...SERVICE, peerDependencies: { money: '*' } }), money('1.0.0'));
      const second = money('2.0.0');
      assert.throws(() => add(plugin('prices', '2.0.0')), /money 1\.0\.0, which tax uses/);
      assert.deepEqual(add(plugin('prices', '2.0.0'), second), ['2.0.0']);
    });

    it('get a library that was rebuilt with the same version, unless another plugin may need the earlier build', () => {
      const build = (content: string): string => pack('money', {}, [file(content)]);
      build('first.js');
      add(plugin('tax', '1.0.0'));
      assert.deepEqual(add(plugin('tax', '1.0.0')), []);
      build('second.js');
      assert.deepEqual(add(plugin('tax', '1.0.0')), ['1.0.0']);
      assert.deepEqual(add(plugin('prices', '1.0.0')), []);
      const third = build('third.js');
      assert.throws(() => add(plugin('tax', '1.0.0')), /money 1\.0\.0, which prices uses/);
      assert.deepEqual(add(plugin('tax', '1.0.0'), third), ['1.0.0']);
    });

    it('are refused if the folder of a library has another version, until the command names its tarball', () => {
      const tax = pack('tax', { ...SERVICE, dependencies: { money: 'file:../money' } });
      const develop = (version: string): void =>
        writeFileSync(join(folder, 'money/package.json'), JSON.stringify({ name: 'money', version }));
      add(tax, money('1.0.0'));
      develop('1.0.0');
      assert.deepEqual(add(tax), []);
      develop('2.0.0');
      assert.throws(() => add(tax), /name the tarballs of both packages/);
      assert.deepEqual(add(tax, money('2.0.0')), ['2.0.0']);
    });

    it('upgrade a plugin, but never downgrade it', () => {
      for (const version of ['1.0.0', '1.1.0-rc.1']) {
        money(version, SERVICE);
        assert.deepEqual(add(plugin('tax', version)), [version]);
      }
      assert.deepEqual(add(plugin('prices', '1.0.0')), []);
      assert.deepEqual(add(money('2.0.0', SERVICE)), ['2.0.0']);
    });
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
