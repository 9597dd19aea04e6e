/*
 * A plugin imports `@coterie/sdk`, which the package `coterie` has inside. An alias is a package of that name that only
 * exports the host's. So the package manager finds the plugin's peer dependency in the project, and does not ask a
 * registry for it.
 */
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { makeFolderSync } from '@coterie/sdk/client';
import { tarballOf } from './pack.js';
import { readPackageJson, textOfJson, writePackageJson } from './package-json.js';

const HOST = 'coterie';
const ALIAS = /^file:(vendor\/alias-[\w.-]+\.tgz)$/;

/**
 * Writes the aliases into `vendor/` of a project that depends on `coterie`, and lists them. It leaves other projects
 * alone.
 */
export function writeAliases(project: string): void {
  const json = readPackageJson(project);
  const list = [json.dependencies, json.devDependencies].find((each) => each?.[HOST] !== undefined);
  const host = list && hostOf(project);
  if (list === undefined || host === undefined) return;
  const { version } = readPackageJson(host);
  const sdkParts = readdirSync(join(host, 'dist/sdk')).flatMap(
    (file) => /^(?!index\.)(.+)\.js$/.exec(file)?.[1] ?? [],
  );
  makeFolderSync(join(project, 'vendor'));
  for (const [name, parts] of Object.entries({ sdk: sdkParts, 'cli-kit': [] })) {
    const given = { ...json.devDependencies, ...json.dependencies }[`@coterie/${name}`];
    const before = ALIAS.exec(given ?? '')?.[1];
    // The project has the real package.
    if (given !== undefined && before === undefined) continue;
    // A folder would be linked, and npm does not update a plugin whose peer is a link.
    const path = `vendor/alias-${name}-${version}.tgz`;
    // The lock file has its checksum.
    if (!existsSync(join(project, path))) writeFileSync(join(project, path), aliasOf(name, version, parts));
    if (before !== undefined && before !== path) rmSync(join(project, before), { force: true });
    // npm asks the registry for the peers of an indirect dependency, even if it has them. Overrides spare bundled
    // packages.
    (json.overrides ??= {})[`@coterie/${name}`] = list[`@coterie/${name}`] = `file:${path}`;
  }
  writePackageJson(project, json);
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
