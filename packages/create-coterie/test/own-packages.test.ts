import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { textOf } from '../dist/install/files.js';
import { pinOwnPackages, setOverrides, usesRegistry } from '../dist/install/own-packages.js';
import { withTemporaryOverrides } from '../dist/install/temporary-overrides.js';
import { readPackageJson } from '../dist/package-json.js';
import { managerOf } from './manager-of.js';

describe("Coterie's packages in a project", () => {
  const [SDK, SPEC, PNPM] = ['@coterie/sdk', 'file:sdk.tgz', 'pnpm-workspace.yaml'];
  let root: string;
  beforeEach(() => (root = mkdtempSync(join(tmpdir(), 'coterie-own-'))));
  afterEach(() => rmSync(root, { recursive: true }));

  const read = (file: string): string => textOf(join(root, file));

  /** Starts afresh with these files. An object stands for its text. */
  function project(files: Record<string, string | object> = {}, packages = ['']) {
    rmSync(root, { recursive: true });
    const all = { 'package.json': { dependencies: { [SDK]: SPEC } }, ...files };
    for (const [file, content] of Object.entries(all)) {
      mkdirSync(dirname(join(root, file)), { recursive: true });
      writeFileSync(join(root, file), typeof content === 'string' ? content : JSON.stringify(content));
    }
    return { root, project: root, packages: packages.map((folder) => join(root, folder)) };
  }

  /** The places in which the SDK is overridden. */
  function overridden(): string {
    const { overrides, resolutions } = readPackageJson(root);
    const places = {
      overrides: overrides?.[SDK],
      resolutions: resolutions?.[SDK],
      yaml: read(PNPM).includes(SPEC),
    };
    return Object.entries(places)
      .flatMap(([place, has]) => (has ? place : []))
      .join();
  }

  it('come from a registry if one of them is given only by a range of versions', () => {
    const uses = (dependencies: object, inner: object = {}): boolean => {
      const files = { 'package.json': { dependencies }, 'a/package.json': { dependencies: inner } };
      return usesRegistry(project(files, ['', 'a']));
    };
    for (const spec of ['^0.1.0', 'latest', 'catalog:', 'catalog:own'])
      assert.equal(uses({ [SDK]: spec, coterie: SPEC }), true, spec);
    for (const spec of [SPEC, 'file:latest', 'latest/sdk'])
      assert.equal(uses({ [SDK]: spec, other: '*' }), false, spec);
    assert.equal(uses({ [SDK]: SPEC }, { [SDK]: '*' }), false);
  });

  it('are overridden where that version of the package manager reads overrides', () => {
    for (const [id, place, files] of [
      ['npm@11.0.0', 'overrides', { [PNPM]: 'overrides: {}' }],
      ['yarn@1.22.0', 'resolutions', {}],
      ['pnpm@10.9.9', 'resolutions', {}],
      ['pnpm@10.9.9', 'yaml', { [PNPM]: 'overrides: {}' }],
      ['pnpm@11.0.0', 'yaml', {}],
    ] as const) {
      project(files);
      setOverrides(root, managerOf(id), { [SDK]: SPEC });
      assert.equal(overridden(), place, id);
      setOverrides(root, managerOf(id), { [SDK]: undefined });
      assert.equal(overridden(), '', id);
      assert.doesNotMatch(read('package.json'), /overrides|resolutions/);
    }
  });

  it('are pinned with the settings that each version of a package manager needs', () => {
    const pinned = (id: string, files = {}): unknown[] => {
      pinOwnPackages(project(files), managerOf(id));
      assert.match(read('.npmrc'), /^@coterie:registry=/m);
      return [
        overridden(),
        /classic-level: (\w+)/.exec(read(PNPM))?.[1],
        /Server: (\w+)/.exec(read('.yarnrc.yml'))?.[1],
      ];
    };
    assert.deepEqual(pinned('npm@11.0.0'), ['', undefined, undefined]);
    assert.deepEqual(pinned('npm@11.0.0', { [PNPM]: 'overrides: {}' }), ['yaml', undefined, undefined]);
    assert.deepEqual(pinned('pnpm@10.9.9'), ['resolutions', undefined, undefined]);
    assert.deepEqual(pinned('pnpm@11.0.0'), ['yaml', 'false', undefined]);
    assert.deepEqual(pinned('pnpm@11.0.0', { [PNPM]: 'allowBuilds: { classic-level: true }' })[1], 'true');
    assert.deepEqual(pinned('yarn@1.22.0'), ['resolutions', undefined, undefined]);
    assert.deepEqual(pinned('yarn@2.0.0'), ['resolutions', undefined, 'none']);
    const own = { '.yarnrc.yml': 'npmScopes: { coterie: { npmRegistryServer: own } }' };
    assert.equal(pinned('yarn@2.0.0', own)[2], 'own');
  });

  it('are neither pinned nor overridden if they come from a registry', () => {
    const workspace = project({ 'package.json': { dependencies: { [SDK]: '*' } } });
    pinOwnPackages(workspace, managerOf('yarn@1.22.0'));
    assert.equal(existsSync(join(root, '.npmrc')), false);
    assert.deepEqual(during('npm@11.0.0', workspace), {});
  });

  /** Returns the overrides while the package manager runs. */
  function during(id: string, workspace = project(), args: string[] = []): object | undefined {
    let seen: object | undefined;
    withTemporaryOverrides(workspace, managerOf(id), args, () => {
      const { overrides, resolutions } = readPackageJson(root);
      seen = { ...overrides, ...resolutions };
    });
    return seen;
  }
  const unscoped = (spec: string): object => ({ coterie: spec, 'create-coterie': spec });
  const MISSING = 'coterie-is-not-in-this-project';

  it('are overridden during an installation only by npm, from version 9.4 on', () => {
    const absent = unscoped(`file:${MISSING}.tgz`);
    assert.deepEqual(during('npm@9.3.9'), absent);
    assert.deepEqual(during('npm@9.4.0'), { ...absent, [SDK]: SPEC });
    assert.equal(overridden(), '');
    assert.deepEqual(during('pnpm@10.0.0'), unscoped(`link:${MISSING}`));
  });

  it('are not overridden if the project, the arguments or two packages decide otherwise', () => {
    const json = {
      dependencies: { [SDK]: SPEC, coterie: 'file:a.tgz' },
      overrides: { 'create-coterie': '1' },
    };
    const files = { 'package.json': json, 'a/package.json': { dependencies: { [SDK]: SPEC } } };
    assert.deepEqual(during('npm@9.3.0', project(files)), json.overrides);
    assert.deepEqual(during('npm@9.4.0', project(files, ['', 'a']), ['a', 'coterie@1']), json.overrides);
    assert.deepEqual(during('npm@9.4.0', project(files), ['coterie']), { ...json.overrides, [SDK]: SPEC });
  });

  it('stay overridden if a third party wants another version than the installed one', () => {
    const stays = (path: string, entry: object, sdk: object = { version: '0.1.9' }): boolean => {
      const packages = { [`node_modules/${SDK}`]: sdk, linked: { version: '0.1.9' }, [path]: entry };
      during('npm@9.4.0', project({ 'node_modules/.package-lock.json': { packages } }));
      return overridden() !== '';
    };
    const other = { dependencies: { [SDK]: '^0.2.0' } };
    assert.equal(stays('node_modules/shop', other), true);
    assert.equal(stays('node_modules/coterie/node_modules/shop', other), true);
    assert.equal(
      stays(
        'node_modules/shop',
        { peerDependencies: other.dependencies },
        { link: true, resolved: 'linked' },
      ),
      true,
    );
    assert.equal(stays('node_modules/shop', { dependencies: { [SDK]: '^0.1.0', coterie: '2' } }), false);
    assert.equal(stays('packages/shop', other), false);
    assert.equal(stays('node_modules/shop/node_modules/coterie', other), false);
  });

  it('leave no record of an override in the lock file of pnpm or yarn', () => {
    for (const [id, file] of Object.entries({
      'pnpm@10.0.0': 'pnpm-lock.yaml',
      'yarn@1.22.0': 'yarn.lock',
    })) {
      during(id, project({ [file]: `a\n  coterie: link:${MISSING}\n` }));
      assert.equal(readFileSync(join(root, file), 'utf8'), 'a\n');
    }
  });
});
