import { isAbsolute, relative, resolve } from 'node:path';
import { compileSchema, totemSchemaFor, type SectionSchema } from '@coterie/config';
import { isMisdecoded, NOT_TEXT } from '@coterie/contract/host';
import { parseJson } from '@coterie/contract/internal';
import type { Manifest } from '@coterie/contract/manifest';
import type { PluginChoices } from './choices.js';
import { missingManifest } from './ignored-packages.js';
import {
  findPackage,
  type InstalledPackage,
  installedPackages,
  type ListedPackage,
  neededBy,
  readPackageJson,
  whyUnreadable,
} from './installed.js';
import { objectOrEmpty } from './json.js';
import { readManifest } from './manifest.js';
import type { PackageFiles, PluginPackage, PluginProblem } from './plugin-package.js';
import { problemOf, type Report } from './problems.js';
import { failureOf } from './thrown.js';

export interface Discovered {
  /** Packages whose manifests, entries and schemas are in order, by project and package name. */
  readonly plugins: readonly PluginPackage[];
  readonly problems: readonly PluginProblem[];
}

/**
 * Finds the plugins of the daemon's project, and those that they bring. Packages without a `coterie` key are no
 * plugins.
 * @param replace as in `PluginChoices`
 */
export function discover(
  project: string | readonly ListedPackage[],
  files: PackageFiles,
  replace: PluginChoices['replace'] = {},
): Discovered {
  const plugins: PluginPackage[] = [];
  const problems: PluginProblem[] = [];
  const seen = new Set(Object.keys(replace));
  const add = (found: InstalledPackage): void => {
    seen.add(found.packageName);
    const report: Report = (code, message) => problems.push(problemOf(found.packageName, code, message));
    const plugin = readPackage(found, files, report);
    if (plugin !== undefined) plugins.push(plugin);
    else if (found.json && found.json.coterie === undefined)
      problems.push(...missingManifest(found.directory, found.json));
  };
  for (const found of installedPackages(project, files)) {
    if (Object.hasOwn(replace, found.packageName ?? '')) continue;
    if ('code' in found) problems.push(found);
    else add(found);
  }
  // The list grows during this loop.
  const dependencies = new Map<PluginPackage, InstalledPackage[]>();
  for (const plugin of plugins) {
    dependencies.set(plugin, pluginsBelow(plugin, seen, files));
    for (const found of dependencies.get(plugin)!) if (isBrought(found, plugin, plugins)) add(found);
  }
  for (const [old, by] of Object.entries(replace)) {
    if ([...plugins, ...problems].some(({ packageName }) => packageName === by)) continue;
    problems.push(
      problemOf(by, 'COTERIE_E_PLUGIN_CHOICE', `it is to replace ${old}, but is no installed plugin`),
    );
  }
  const withUnused = (plugin: PluginPackage): PluginPackage => {
    const names = dependencies.get(plugin)!.map(({ packageName }) => packageName);
    const unusedDependencies = names.filter((name) => !seen.has(name));
    return unusedDependencies.length === 0 ? plugin : { ...plugin, unusedDependencies };
  };
  return { plugins: plugins.map(withUnused), problems };
}

/** Returns the plugins among a plugin's npm dependencies, except those that are already known. */
function pluginsBelow(
  plugin: PluginPackage,
  known: ReadonlySet<string>,
  files: PackageFiles,
): InstalledPackage[] {
  return neededBy(plugin.directory, files).flatMap((packageName) => {
    const directory = known.has(packageName) ? undefined : findPackage(packageName, plugin.directory, files);
    const json = directory === undefined ? undefined : readPackageJson(directory, files);
    return objectOrEmpty(json?.coterie)['manifest'] === undefined
      ? []
      : [{ packageName, directory: directory!, json }];
  });
}

/**
 * A plugin may depend on an engine only for its client. So an engine runs only for a required capability that no other
 * provides.
 */
function isBrought(
  { json }: InstalledPackage,
  by: PluginPackage,
  plugins: readonly PluginPackage[],
): boolean {
  const { kind, provides } = objectOrEmpty(json?.coterie);
  const lacking = by.manifest.requires.filter(
    (wanted) => !plugins.some(({ manifest }) => manifest.provides.includes(wanted)),
  );
  return (
    kind === 'service' || (Array.isArray(provides) && lacking.some((wanted) => provides.includes(wanted)))
  );
}

function readPackage(
  { packageName, directory, json }: InstalledPackage,
  files: PackageFiles,
  report: Report,
): PluginPackage | undefined {
  if (json === undefined) {
    report('COTERIE_E_MANIFEST', whyUnreadable(directory, files));
    return undefined;
  }
  if (json.coterie === undefined) return undefined;
  const manifest = readManifest(json.coterie, report);
  if (manifest === undefined) return undefined;
  const entry = fileInside(directory, manifest.entry, files);
  if (typeof entry !== 'string')
    report('COTERIE_E_PLUGIN_ENTRY', `its entry ${manifest.entry} ${entry.fault}`);
  const schema = readSchema(directory, manifest, files, report);
  if (typeof entry !== 'string' || schema === 'refused' || !hasUsableKeys(manifest, report)) return undefined;
  const version = typeof json.version === 'string' ? json.version : '0.0.0';
  return { manifest, packageName, version, directory, entry, schema };
}

function readSchema(
  directory: string,
  { config }: Manifest,
  files: PackageFiles,
  report: Report,
): SectionSchema | undefined | 'refused' {
  if (config === undefined) return undefined;
  const refuse = (why: string): 'refused' => {
    report('COTERIE_E_PLUGIN_SCHEMA', `its configuration schema ${config} ${why}`);
    return 'refused';
  };
  const path = fileInside(directory, config, files);
  if (typeof path !== 'string') return refuse(path.fault);
  const text = files.readFile(path) ?? '';
  // A schema supplies default values, which must not contain replacement characters.
  if (isMisdecoded(text)) return refuse(NOT_TEXT);
  try {
    const schema = parseJson(text) as SectionSchema;
    if (schema?.type !== 'object') throw new Error('it must have "type": "object"');
    compileSchema(schema);
    return schema;
  } catch (error) {
    return refuse(`${error instanceof SyntaxError ? '' : 'cannot be used: '}${(error as Error).message}`);
  }
}

/** Checks the schemas of the keys that its transports add to `totem`. */
function hasUsableKeys({ transportCapabilities = {} }: Manifest, report: Report): boolean {
  return Object.entries(transportCapabilities).every(([name, capabilities]) => {
    const failure = failureOf(() => compileSchema(totemSchemaFor(capabilities)));
    if (failure !== undefined)
      report('COTERIE_E_PLUGIN_SCHEMA', `the keys of its transport ${name} cannot be used: ${failure}`);
    return failure === undefined;
  });
}

/** Returns the real path of a file of the package, or what is wrong with it. */
function fileInside(directory: string, path: string, files: PackageFiles): string | { fault: string } {
  const real = files.realpath(resolve(directory, path));
  if (real === undefined) return { fault: `does not exist (${resolve(directory, path)})` };
  const inside = relative(directory, real);
  return inside.startsWith('..') || isAbsolute(inside)
    ? { fault: `is outside of its package (${real})` }
    : real;
}
