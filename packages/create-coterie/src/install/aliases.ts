/*
 * A plugin imports `@coterie/sdk`, which the package `coterie` has inside. An alias is a package of that name that only
 * exports the host's. So the package manager finds the plugin's peer dependency in the project, and does not ask a
 * registry for it.
 */
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { makeFolderSync } from '@coterie/sdk/client';
import { tarballOf } from '../pack.js';
import {
  dependenciesOf,
  editPackageJson,
  pathOf,
  readPackageJson,
  specOf,
  textOfJson,
} from '../package-json.js';
import { isWithin } from './files.js';
import { ALIAS, HOST, sourcesOf } from './own-packages.js';
import type { Workspace } from './workspace.js';

/**
 * Writes the aliases into `vendor/` of a project that depends on `coterie`, and lists them. It leaves other projects
 * alone.
 */
export function addAliases(workspace: Workspace): void {
  const { root, project } = workspace;
  const json = readPackageJson(project);
  const list = (['dependencies', 'devDependencies'] as const).find((key) => json[key]?.[HOST] !== undefined);
  const host = list && hostOf(project);
  if (list === undefined || host === undefined) return;
  const { version, dependencies, bundleDependencies } = readPackageJson(host);
  // The registry's package has no SDK inside, and shares the ordinary one with plugins.
  if (dependencies !== undefined && bundleDependencies === undefined) return;
  const sdkParts = readdirSync(join(host, 'dist/sdk')).flatMap(
    (file) => /^(?!index\.)(.+)\.js$/.exec(file)?.[1] ?? [],
  );
  const sources = sourcesOf(workspace);
  for (const [name, parts] of Object.entries({ sdk: sdkParts, 'cli-kit': [] })) {
    const packageName = `@coterie/${name}`;
    const given = dependenciesOf(json)[packageName];
    const before = pathOf(given, project) ?? '';
    // The project has the real package.
    if (given !== undefined && !ALIAS.test(before)) continue;
    const shared = sources.get(packageName);
    // A folder would be linked, and npm does not update a plugin whose peer is a link.
    const path = shared && !ALIAS.test(shared) ? shared : join(root, `vendor/alias-${name}-${version}.tgz`);
    makeFolderSync(join(root, 'vendor'));
    // The lock file has its checksum.
    if (ALIAS.test(path) && !existsSync(path)) writeFileSync(path, aliasOf(name, version, parts));
    if (before !== '' && before !== path && isWithin(root, before)) rmSync(before, { force: true });
    editPackageJson(project, (edited) => {
      const spec = (edited[list]![packageName] = specOf(path, project));
      if (edited.overrides?.[packageName] !== undefined) edited.overrides[packageName] = spec;
    });
  }
}

function hostOf(project: string): string | undefined {
  const folders = createRequire(join(project, 'package.json')).resolve.paths(HOST) ?? [];
  return folders.map((folder) => join(folder, HOST)).find((folder) => existsSync(join(folder, 'dist/sdk')));
}

function aliasOf(name: string, version: string, parts: readonly string[]): Buffer {
  const json = {
    name: `@coterie/${name}`,
    version,
    private: true,
    description: `Written by "coterie plugins add": exports ${HOST}/${name} for plugins`,
    aliasOf: HOST,
    type: 'module',
    exports: { '.': './index.js', './package.json': './package.json', './*': './*.js' },
  };
  const modules = ['index', ...parts].flatMap((part) => {
    const data = Buffer.from(`export * from '${HOST}/${name}${part === 'index' ? '' : `/${part}`}';\n`);
    return ['js', 'd.ts'].map((extension) => ({ path: `${part}.${extension}`, data }));
  });
  return tarballOf([{ path: 'package.json', data: Buffer.from(textOfJson(json)) }, ...modules]);
}
