import assert from 'node:assert/strict';
import { readFileSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import {
  findPackage,
  loadPlugins,
  packageFiles,
  planPlugins,
  type ListedPackage,
  type LoadedPlugin,
  type PluginPackage,
  type PluginProblem,
} from '@coterie/core';
import { parseJson } from '@coterie/core/internal';
import type { SimulatedPlugin } from '../simulation/plugins.js';

/** Engines that every simulated cluster has: a plugin may require them, and may not take what is theirs. */
const CLASSIC = ['@coterie/engine-confdb', '@coterie/engine-cpg', '@coterie/engine-quorum'];

/** What a plugin's folder holds, after all checks that a daemon makes. */
export interface PackageUnderTest {
  readonly found: PluginPackage;
  readonly loaded: LoadedPlugin;
}

/**
 * Reads and imports the plugin in `folder` as a daemon would that has it and the classic engines installed.
 * @throws AssertionError with all that a daemon would refuse
 */
export async function packageUnderTest(folder: string | URL): Promise<PackageUnderTest> {
  const directory = realpathSync(typeof folder === 'string' ? folder : fileURLToPath(folder));
  const { name } = parseJson(readFileSync(join(directory, 'package.json'), 'utf8')) as { name: string };
  const plan = planPlugins(installedWith(name, directory), sdkOf(directory), packageFiles);
  const errors = plan.problems.filter(({ severity }) => severity === 'error');
  assert.deepEqual(errors.map(describe), [], 'a daemon refuses the package');
  const found = plan.found.find(({ packageName }) => packageName === name);
  assert.ok(found, `${join(directory, 'package.json')} has no "coterie" key`);
  const { plugins, problems } = await loadPlugins([found], {
    importModule: (path) => import(pathToFileURL(path).href),
    // Whoever runs the demand has a limit of time of its own.
    timers: { timer: () => ({ start: () => undefined, stop: () => undefined, running: false }) },
    clock: { now: () => 0, wall: () => 0 },
  });
  const [loaded] = plugins;
  assert.deepEqual(problems.map(describe), [], 'its code is not what its manifest says');
  assert.ok(loaded);
  return { found, loaded };
}

/**
 * Loads the plugin in `folder` for the nodes of a simulated cluster.
 * @throws AssertionError with every problem for which a daemon would refuse it
 */
export async function pluginIn(folder: string | URL): Promise<SimulatedPlugin> {
  const { found, loaded } = await packageUnderTest(folder);
  const { name, services } = found.manifest;
  const [{ wire } = { wire: undefined }] = services;
  return {
    name,
    plugin: loaded.plugin,
    ...(wire === undefined ? {} : { wire }),
    ...(found.schema === undefined ? {} : { schema: found.schema }),
  };
}

/** The copy of the SDK that the plugin itself uses: a daemon would share it. */
function sdkOf(directory: string): { version: string; directory: string } {
  const sdk = findPackage('@coterie/sdk', directory, packageFiles);
  assert.ok(sdk, `@coterie/sdk is not installed for ${directory}`);
  const { version } = JSON.parse(readFileSync(join(sdk, 'package.json'), 'utf8')) as { version: string };
  return { version, directory: sdk };
}

/** The plugin and the classic engines. */
function installedWith(packageName: string, directory: string): ListedPackage[] {
  const { resolve } = createRequire(import.meta.url);
  const classic = CLASSIC.map((each) => ({
    packageName: each,
    directory: dirname(resolve(`${each}/package.json`)),
  }));
  return [...classic.filter((each) => each.packageName !== packageName), { packageName, directory }];
}

function describe({ code, message }: PluginProblem): string {
  return `${message} [${code}]`;
}
