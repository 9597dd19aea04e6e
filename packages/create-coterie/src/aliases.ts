/*
 * A plugin imports `@coterie/sdk`, which the package `coterie` has inside. An alias is a package of that name that only exports
 * the host's. So the package manager finds the plugin's peer dependency in the project, and does not ask a registry for it.
 */
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { makeFolderSync } from '@coterie/sdk/client';
import { readPackageJson, writePackageJson } from './package-json.js';

const HOST = 'coterie';

/** Writes the aliases into `vendor/` of a project that depends on `coterie`, and lists them. It leaves other projects alone. */
export function writeAliases(project: string): void {
  const json = readPackageJson(project);
  const list = [json.dependencies, json.devDependencies].find((each) => each?.[HOST] !== undefined);
  const host = list && hostOf(project);
  if (list === undefined || host === undefined) return;
  const { version } = readPackageJson(host);
  const sdkParts = readdirSync(join(host, 'dist/sdk')).flatMap(
    (file) => /^(?!index\.)(.+)\.js$/.exec(file)?.[1] ?? [],
  );
  for (const [name, parts] of Object.entries({ sdk: sdkParts, 'cli-kit': [] })) {
    const spec = `file:vendor/coterie-${name}`;
    const given = { ...json.devDependencies, ...json.dependencies }[`@coterie/${name}`];
    // The project has the real package.
    if (given !== undefined && given !== spec) continue;
    writeAlias(join(project, 'vendor', `coterie-${name}`), name, version, parts);
    list[`@coterie/${name}`] = spec;
    // npm asks the registry for the peers of an indirect dependency, even if it has them. Overrides spare bundled packages.
    (json.overrides ??= {})[`@coterie/${name}`] = spec;
  }
  writePackageJson(project, json);
}

function hostOf(project: string): string | undefined {
  const folders = createRequire(join(project, 'package.json')).resolve.paths(HOST) ?? [];
  return folders.map((folder) => join(folder, HOST)).find((folder) => existsSync(join(folder, 'dist/sdk')));
}

function writeAlias(folder: string, name: string, version: string, parts: readonly string[]): void {
  rmSync(folder, { recursive: true, force: true });
  makeFolderSync(folder);
  for (const part of ['index', ...parts])
    for (const extension of ['js', 'd.ts'])
      writeFileSync(
        join(folder, `${part}.${extension}`),
        `export * from '${HOST}/${name}${part === 'index' ? '' : `/${part}`}';\n`,
      );
  writePackageJson(folder, {
    name: `@coterie/${name}`,
    version,
    private: true,
    description: `Written by "coterie plugins add": exports ${HOST}/${name} for plugins`,
    aliasOf: HOST,
    type: 'module',
    exports: { '.': './index.js', './package.json': './package.json', './*': './*.js' },
  });
}
