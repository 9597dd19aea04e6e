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
import { decodeText } from '@coterie/sdk/host';
import { simulated, type SimulatedPlugin } from '../simulation/plugins.js';

/** Engines that every simulated cluster has: a plugin may require them, and may not take what is theirs. */
const CLASSIC = ['@coterie/engine-confdb', '@coterie/engine-cpg', '@coterie/engine-quorum'];

/** Describes the daemon in which a plugin is tested. */
export interface PluginContext {
  /**
   * Other plugins that the daemon runs, such as the providers of services that the tested plugin injects. Each of them
   * is assumed to provide the capabilities that are named after it.
   */
  readonly plugins?: readonly SimulatedPlugin[];
  /** The name of the built-in Coterie package that the plugin replaces, if the plugin is a fork of that package. */
  readonly replaces?: string;
}

/** What a plugin's folder holds, after all checks that a daemon makes. */
export interface PackageUnderTest {
  readonly found: PluginPackage;
  readonly loaded: LoadedPlugin;
}

/**
 * Reads and imports the plugin in `folder` as a daemon would that has it and the classic engines installed.
 * @throws AssertionError with all that a daemon would refuse
 */
export async function packageUnderTest(
  folder: string | URL,
  { plugins: others = [], replaces }: PluginContext = {},
): Promise<PackageUnderTest> {
  const directory = realpathSync(typeof folder === 'string' ? folder : fileURLToPath(folder));
  const { name, coterie } = JSON.parse(
    decodeText(readFileSync(join(directory, 'package.json'))),
  ) as PackageJson;
  const own = { packageName: name, directory, manifest: withoutRequirementsOn(others, coterie) };
  const choices = { replace: replaces === undefined ? {} : { [replaces]: name }, providers: {} };
  const plan = planPlugins(installedWith(own), sdkOf(directory), packageFiles, choices);
  const errors = plan.problems.filter(({ severity }) => severity === 'error');
  assert.deepEqual(errors.map(describe), [], 'a daemon refuses the package');
  const found = plan.found.find(({ packageName }) => packageName === name);
  assert.ok(found, `${join(directory, 'package.json')} has no "coterie" key`);
  const { plugins, problems } = await loadPlugins([found], {
    importModule: (path) => import(pathToFileURL(asExported(path)).href),
    // Whoever runs the demand has a limit of time of its own.
    timers: { timer: () => ({ start: () => undefined, stop: () => undefined, running: false }) },
    clock: { now: () => 0, wall: () => 0 },
  });
  const [loaded] = plugins;
  assert.deepEqual(problems.map(describe), [], 'its code is not what its manifest says');
  assert.ok(loaded);
  return { found, loaded };
}

/** A manifest has no conditions. Where Coterie's exports lead to single modules, its bundle would be a second instance. */
function asExported(entry: string): string {
  const hasModules = process.execArgv.some((flag) => flag.endsWith('coterie-modules'));
  return hasModules ? entry.replace('/dist/bundle/', '/dist/') : entry;
}

/**
 * Loads the plugin in `folder`, so that you can pass it to a simulated cluster.
 * @throws AssertionError if a daemon would refuse the plugin. The error lists every problem.
 */
export async function pluginIn(folder: string | URL, context?: PluginContext): Promise<SimulatedPlugin> {
  const { found, loaded } = await packageUnderTest(folder, context);
  return simulated(found.manifest, loaded.plugin, found.schema);
}

interface PackageJson {
  readonly name: string;
  readonly coterie?: { readonly requires?: unknown };
}

/** Simulated plugins have no manifests, so the daemon's check would not find their capabilities. */
function withoutRequirementsOn(
  others: readonly SimulatedPlugin[],
  manifest: PackageJson['coterie'],
): unknown {
  if (!Array.isArray(manifest?.requires)) return manifest;
  const isMet = (capability: unknown): boolean =>
    others.some(({ name }) => String(capability).startsWith(`${name}@`));
  return { ...manifest, requires: manifest.requires.filter((each) => !isMet(each)) };
}

/** The copy of the SDK that the plugin itself uses: a daemon would share it. */
function sdkOf(directory: string): { version: string; directory: string } {
  const sdk = findPackage('@coterie/sdk', directory, packageFiles);
  assert.ok(sdk, `@coterie/sdk is not installed for ${directory}`);
  const { version } = JSON.parse(readFileSync(join(sdk, 'package.json'), 'utf8')) as { version: string };
  return { version, directory: sdk };
}

/** The plugin and the classic engines. */
function installedWith(own: ListedPackage): ListedPackage[] {
  const { resolve } = createRequire(import.meta.url);
  const classic = CLASSIC.map((each) => ({
    packageName: each,
    directory: dirname(resolve(`${each}/package.json`)),
  }));
  return [...classic.filter((each) => each.packageName !== own.packageName), own];
}

function describe({ code, message }: PluginProblem): string {
  return `${message} [${code}]`;
}
