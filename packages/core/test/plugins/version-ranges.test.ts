import assert from 'node:assert/strict';
import { OLDEST_RELEASE } from '../../dist/oldest-release.js';
import { checkCompatibility } from '../../dist/plugins/compatibility.js';
import { readManifest } from '../../dist/plugins/manifest.js';
import type { PluginPackage } from '../../dist/plugins/plugin-package.js';
import { checkVersions } from '../../dist/plugins/versions.js';
import { fakeFiles, manifest, type Json } from './packages.js';

const folderOf = (name: string): string => `/app/node_modules/${name}`;

function plugin(packageName: string, more: Json = {}, version = '1.5.0'): PluginPackage {
  const manifest = {
    name: packageName,
    kind: 'engine',
    sdk: '*',
    services: [],
    transports: [],
    provides: [],
    ...more,
  };
  return { packageName, directory: folderOf(packageName), version, manifest } as unknown as PluginPackage;
}

describe('The manifest of a plugin', () => {
  function codesOf(more: Json): string[] {
    const codes: string[] = [];
    const read = readManifest(manifest(more), (code) => void codes.push(code));
    assert.equal(read?.name, codes.length === 0 ? 'counter' : undefined);
    return codes;
  }

  it('needs an upper end in each alternative of its range of SDKs', () => {
    for (const sdk of ['^1.0.0', '1.2.3', '>=1.0.0 <=2.0.0', '>=1.0.0 <3.0.0', '^1.0.0 || ~2.1.0'])
      assert.deepEqual(codesOf({ sdk }), [], sdk);
    for (const sdk of ['*', '', '>1.0.0', '>=1.0.0', '^1.0.0 || >=3', 'latest'])
      assert.deepEqual(codesOf({ sdk }), ['COTERIE_E_PLUGIN_SDK_RANGE'], sdk);
  });

  it('is refused for a later format, before anything else is checked', () => {
    for (const format of [0, 2, '1'])
      assert.deepEqual(codesOf({ manifest: format, sdk: '*' }), ['COTERIE_E_MANIFEST_VERSION']);
  });

  it('is invalid without a format or a range', () => {
    for (const more of [{ manifest: undefined }, { sdk: undefined }, { sdk: 1 }])
      assert.deepEqual(codesOf(more), ['COTERIE_E_MANIFEST']);
  });

  it('cannot take the name of a section of the daemon', () => {
    assert.deepEqual(codesOf({ name: 'totem' }), ['COTERIE_E_PLUGIN_NAME']);
  });
});

describe('The compatibility of a plugin', () => {
  const SDK = folderOf('@coterie/sdk');

  function problemsOf(plugins: PluginPackage[], version = '1.0.0', tree = {}, replaced?: string[]): string[] {
    const problems = checkCompatibility(plugins, { version, directory: SDK }, fakeFiles(tree), replaced);
    return problems.map(({ severity, code }) => `${severity} ${code.replace('COTERIE_', '')}`);
  }

  const withCopy = (copy: Json, version: string): string[] =>
    problemsOf([plugin('a')], version, { [`${folderOf('a')}/node_modules/@coterie/sdk/package.json`]: copy });

  it("requires the daemon's SDK to be in its range, which may hold a prerelease", () => {
    const fits = (version: string): boolean =>
      problemsOf([plugin('a', { sdk: '^1.2.0' })], version).length === 0;
    assert.deepEqual(['1.2.0', '1.10.0', '1.3.0-rc.1'].map(fits), [true, true, true]);
    assert.deepEqual(['1.1.9', '2.0.0', '2.0.0-rc.1'].map(fits), [false, false, false]);
  });

  it('allows a copy of the SDK with the same major version, or before 1.0 with the same minor version', () => {
    for (const [version, own, expected] of [
      ['1.0.0', '1.4.2', 'warning W_SDK_DUPLICATE'],
      ['1.4.2', '1.0.0', 'warning W_SDK_DUPLICATE'],
      [OLDEST_RELEASE, '0.1.80', 'warning W_SDK_DUPLICATE'],
      ['0.1.80', OLDEST_RELEASE, 'warning W_SDK_DUPLICATE'],
      [OLDEST_RELEASE, '0.2.0', 'error E_SDK_DUPLICATE'],
      ['0.2.0', OLDEST_RELEASE, 'error E_SDK_DUPLICATE'],
      ['2.1.0', '1.1.0', 'error E_SDK_DUPLICATE'],
      ['1.1.0', '2.1.0', 'error E_SDK_DUPLICATE'],
      [OLDEST_RELEASE, '1.1.10', 'error E_SDK_DUPLICATE'],
      [undefined, '1.0.0', 'error E_SDK_DUPLICATE'],
      ['0.1.10', OLDEST_RELEASE, 'error E_RELEASE_TOO_OLD'],
    ] as const)
      assert.deepEqual(withCopy({ version }, own), [expected], `${version} in ${own}`);
  });

  it("does not take the daemon's own SDK, or an alias, for a copy", () => {
    assert.deepEqual(
      problemsOf([plugin('a')], '1.0.0', { [`${SDK}/package.json`]: { version: '1.0.0' } }),
      [],
    );
    assert.deepEqual(withCopy({ version: '0.1.0', aliasOf: 'coterie' }, '1.0.0'), []);
  });

  it('warns of a missing SDK only if the plugin depends on it', () => {
    const needing = (name: string): string[] =>
      problemsOf([plugin('a')], '1.0.0', {
        [`${folderOf('a')}/package.json`]: { peerDependencies: { [name]: '*' } },
      });
    assert.deepEqual([needing('@coterie/sdk'), needing('zod')], [['warning W_SDK_MISSING'], []]);
  });

  it('reserves the service numbers from 64 to 1023 for our plugins and their replacements', () => {
    const isReserved = (number: number, name = 'a', replaced?: string[]): boolean =>
      problemsOf([plugin(name, { services: [{ name, number }] })], '1.0.0', {}, replaced).length > 0;
    assert.deepEqual(
      [63, 64, 1023, 1024].map((number) => isReserved(number)),
      [false, true, true, false],
    );
    assert.deepEqual([isReserved(64, '@coterie/a'), isReserved(64, 'a', ['a'])], [false, false]);
  });

  it('requires that no other plugin has its name, service, transport or capability', () => {
    const service = (name: string, number: number): Json => ({ services: [{ name, number }] });
    for (const [first, second = first] of [
      [{ name: 'x' }],
      [{ transports: ['x'] }],
      [{ provides: ['x@1'] }],
      [service('x', 2000), service('y', 2000)],
      [service('x', 2000), service('x', 2001)],
    ])
      assert.deepEqual(problemsOf([plugin('a', first), plugin('b', second)]), ['error E_PLUGIN_DUPLICATE']);
  });
});

describe('The version of a plugin on which others depend', () => {
  const needs = (spec: unknown, field = 'dependencies', name = 'pg'): Json => ({ [field]: { [name]: spec } });
  const PG = plugin('pg', { kind: 'service' });

  /** @param packages the content of each package.json, by its folder below /app/node_modules. `..` is the project. */
  function warningsOf(packages: Record<string, Json>, plugins = [PG, plugin('a'), plugin('b')]): string[] {
    const entries = Object.entries({ pg: { version: '1.5.0' }, ...packages });
    const tree = entries.map(([name, json]) => [
      `${name === '..' ? '/app' : folderOf(name)}/package.json`,
      json,
    ]);
    return checkVersions(plugins, ['/app'], fakeFiles(Object.fromEntries(tree))).map(
      ({ message }) => message,
    );
  }
  const count = (...args: Parameters<typeof warningsOf>): number => warningsOf(...args).length;

  it('has to be in the range of each kind of dependency, except those for development', () => {
    for (const field of ['dependencies', 'peerDependencies', 'optionalDependencies', 'devDependencies'])
      assert.deepEqual(
        ['^1.0.0', '1.5.0', '^1.6.0', '<1.5.0'].map((range) => count({ a: needs(range, field) })),
        field === 'devDependencies' ? [0, 0, 0, 0] : [0, 0, 1, 1],
      );
  });

  it('may be a prerelease, and may be unknown if any version will do', () => {
    const countWith = (version: string, range: string): number =>
      count({ a: needs(range) }, [plugin('pg', {}, version), plugin('a')]);
    assert.equal(countWith('1.6.0-rc.1', '^1.0.0'), 0);
    assert.deepEqual(
      ['*', '', ' ', '^1.0.0'].map((range) => countWith('unknown', range)),
      [0, 0, 0, 1],
    );
  });

  it('has to be that of the installed copy if the dependency is no range', () => {
    for (const spec of ['file:pg.tgz', 7]) {
      const withCopy = (version?: string): number =>
        count({ a: needs(spec), 'a/node_modules/pg': { version } });
      assert.deepEqual(['1.5.0', '1.4.0', undefined].map(withCopy), [0, 1, 0]);
    }
    assert.equal(count({ a: needs('latest', 'dependencies', 'b') }), 0);
  });

  it('is not checked for a library, for the plugin itself, or for a plugin of ours', () => {
    assert.equal(count({ a: needs('^9.0.0', 'dependencies', 'zod') }), 0);
    assert.equal(count({ a: needs('^9.0.0', 'dependencies', 'a') }), 0);
    assert.equal(count({ '@coterie/a': needs('^9.0.0') }, [PG, plugin('@coterie/a')]), 0);
    assert.equal(count({ '..': needs('^9.0.0', 'dependencies', '@coterie/a') }, [plugin('@coterie/a')]), 0);
  });

  it("is checked for a plugin's library only if plugins may share a service", () => {
    const packages = { a: needs('*', 'dependencies', 'orm'), orm: needs('^2.0.0') };
    assert.match(
      warningsOf(packages, [PG, plugin('a')]).join(),
      /^a: its library \S+\/orm needs pg \^2\.0\.0,/,
    );
    assert.equal(count(packages, [plugin('pg'), plugin('a')]), 0);
    const ours = { ...packages, orm: needs('^2.0.0', 'dependencies', '@coterie/pg') };
    assert.equal(count(ours, [plugin('@coterie/pg'), plugin('a', { kind: 'service' })]), 0);
  });

  it('is checked for the project only if another copy than its own runs', () => {
    assert.equal(count({ '..': needs('^2.0.0') }), 0);
    assert.equal(count({ '..': needs('^2.0.0') }, [{ ...PG, directory: '/elsewhere/pg' }]), 1);
  });

  it('is reported with those who are content with it, and with a remedy that suits their ranges', () => {
    const other = needs('1.5.0', 'peerDependencies', 'a');
    assert.match(
      warningsOf({ a: needs(' >=1.6.0   <2 '), b: { ...needs('^1.0.0'), ...other }, '..': needs('*') })[0]!,
      /^a: it needs pg >=1\.6\.0 <2, but gets 1\.5\.0 \S+; b asks for \^1\.0\.0; the project \/app asks for \*\. Install/,
    );
    assert.match(
      warningsOf({ a: needs('^2.0.0'), b: needs('^1.0.0') }).join(),
      /No version suits both: update b or a,/,
    );
  });
});
