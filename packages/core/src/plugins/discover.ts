import { isAbsolute, join, relative, resolve } from 'node:path';
import { compileSchema, totemSchemaFor, type SectionSchema } from '@coterie/config';
import type { Manifest } from '@coterie/sdk/manifest';
import { installedPackages, type ListedPackage, type PackageJson } from './installed.js';
import { parseJson } from './json.js';
import { readManifest } from './manifest.js';
import type { PackageFiles, PluginPackage, PluginProblem } from './plugin-package.js';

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
    const { packageName, directory, json } = found;
    const plugin = readPackage(packageName, directory, json, files, (code, message) => {
      problems.push({ code, severity: 'error', packageName, message: `${packageName}: ${message}.` });
    });
    if (plugin !== undefined) plugins.push(plugin);
  }
  return { plugins, problems };
}

type Report = (code: PluginProblem['code'], message: string) => void;

function readPackage(
  packageName: string,
  directory: string,
  json: PackageJson | undefined,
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
  const path = fileInside(directory, config, files);
  if (typeof path !== 'string') {
    report('COTERIE_E_PLUGIN_SCHEMA', `its configuration schema ${config} ${path.fault}`);
    return 'refused';
  }
  try {
    const schema = parseJson(files.readFile(path) ?? '') as SectionSchema;
    if (schema?.type !== 'object') throw new Error('it must have "type": "object"');
    compileSchema(schema);
    return schema;
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    report('COTERIE_E_PLUGIN_SCHEMA', `its configuration schema ${config} cannot be used: ${why}`);
    return 'refused';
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
