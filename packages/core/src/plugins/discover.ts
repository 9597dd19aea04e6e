import { isAbsolute, join, relative, resolve } from 'node:path';
import { compileSchema, totemSchemaFor, type SectionSchema } from '@coterie/config';
import type { Manifest } from '@coterie/contract/manifest';
import { installedPackages, type InstalledPackage, type ListedPackage } from './installed.js';
import { parseJson } from './json.js';
import { readManifest } from './manifest.js';
import type { PackageFiles, PluginPackage, PluginProblem } from './plugin-package.js';
import { problemOf, type Report } from './problems.js';

export interface Discovered {
  /** Packages whose manifests, entries and schemas are in order, by project and package name. */
  readonly plugins: readonly PluginPackage[];
  readonly problems: readonly PluginProblem[];
}

/** Finds the plugins of the daemon's project. Packages without a `coterie` key are no plugins. */
export function discover(project: string | readonly ListedPackage[], files: PackageFiles): Discovered {
  const plugins: PluginPackage[] = [];
  const problems: PluginProblem[] = [];
  for (const found of installedPackages(project, files)) {
    if ('code' in found) {
      problems.push(found);
      continue;
    }
    const report: Report = (code, message) => problems.push(problemOf(found.packageName, code, message));
    const plugin = readPackage(found, files, report);
    if (plugin !== undefined) plugins.push(plugin);
  }
  return { plugins, problems };
}

function readPackage(
  { packageName, directory, json }: InstalledPackage,
  files: PackageFiles,
  report: Report,
): PluginPackage | undefined {
  if (json === undefined) {
    report('COTERIE_E_MANIFEST', `${join(directory, 'package.json')} is not a JSON object`);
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
  try {
    const schema = parseJson(files.readFile(path) ?? '') as SectionSchema;
    if (schema?.type !== 'object') throw new Error('it must have "type": "object"');
    compileSchema(schema);
    return schema;
  } catch (error) {
    return refuse(`cannot be used: ${error instanceof Error ? error.message : String(error)}`);
  }
}

/** Checks the schemas of the keys that its transports add to `totem`. */
function hasUsableKeys({ transportCapabilities = {} }: Manifest, report: Report): boolean {
  return Object.entries(transportCapabilities).every(([name, capabilities]) => {
    try {
      compileSchema(totemSchemaFor(capabilities));
      return true;
    } catch (error) {
      report(
        'COTERIE_E_PLUGIN_SCHEMA',
        `the keys of its transport ${name} cannot be used: ${(error as Error).message}`,
      );
      return false;
    }
  });
}

/** The real path of a file of the package, or what is wrong with it. */
function fileInside(directory: string, path: string, files: PackageFiles): string | { fault: string } {
  const real = files.realpath(resolve(directory, path));
  if (real === undefined) return { fault: `does not exist (${resolve(directory, path)})` };
  const inside = relative(directory, real);
  return inside.startsWith('..') || isAbsolute(inside)
    ? { fault: `is outside of its package (${real})` }
    : real;
}
