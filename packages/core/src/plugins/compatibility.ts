import parse from 'semver/functions/parse.js';
import prerelease from 'semver/functions/prerelease.js';
import satisfies from 'semver/functions/satisfies.js';
import { FIRST_FOREIGN_SERVICE, FIRST_FREE_SERVICE } from '../engines/service-numbers.js';
import { isTooOld, OLDEST_RELEASE, TOO_OLD } from '../oldest-release.js';
import { findPackage, neededBy, packageVersion, readPackageJson } from './installed.js';
import type { PackageFiles, PluginPackage, PluginProblem } from './plugin-package.js';
import { problemOf } from './problems.js';

/** The SDK that the daemon itself uses. */
export interface HostSdk {
  readonly version: string;
  /** An absolute path without symlinks. */
  readonly directory: string;
}

/**
 * Finds manifests that do not fit this daemon, or each other.
 * @param replacements the packages that the owner of the daemon has put in the place of others
 */
export function checkCompatibility(
  plugins: readonly PluginPackage[],
  sdk: HostSdk,
  files: PackageFiles,
  replacements: readonly string[] = [],
): PluginProblem[] {
  const problems: PluginProblem[] = [];
  // A prerelease of the SDK satisfies the ranges that its release will satisfy.
  const includePrerelease = prerelease(sdk.version) !== null;
  for (const plugin of plugins) {
    const { packageName, manifest } = plugin;
    if (!satisfies(sdk.version, manifest.sdk, { includePrerelease })) {
      const message = `it works with SDK ${manifest.sdk}, but this daemon has SDK ${sdk.version}`;
      problems.push(problemOf(packageName, 'COTERIE_E_PLUGIN_SDK_VERSION', message));
    }
    problems.push(...checkCopy(plugin, sdk, files));
    if (!replacements.includes(packageName)) problems.push(...checkReserved(plugin));
  }
  return [...problems, ...checkDuplicates(plugins)];
}

/** Finds a plugin that uses another copy of the SDK. That is harmless if the copy is compatible and not too old. */
function checkCopy(plugin: PluginPackage, sdk: HostSdk, files: PackageFiles): PluginProblem[] {
  const copy = findPackage('@coterie/sdk', plugin.directory, files);
  if (copy === undefined)
    return neededBy(plugin.directory, files).includes('@coterie/sdk') ? [lacksSdk(plugin)] : [];
  if (copy === sdk.directory || readPackageJson(copy, files)?.aliasOf !== undefined) return [];
  const version = packageVersion(copy, files) ?? 'of unknown version';
  if (isTooOld(version)) {
    const message = `it uses the SDK ${version} in ${copy}; upgrade that SDK to ${OLDEST_RELEASE} first`;
    return [problemOf(plugin.packageName, TOO_OLD, message)];
  }
  const both = `it uses the SDK ${version} in ${copy}, but the daemon uses ${sdk.version} in ${sdk.directory}`;
  const remedy =
    'npm link causes this, and so does npm install with a folder: use npm install --install-links';
  const problem = problemOf(plugin.packageName, 'COTERIE_E_SDK_DUPLICATE', `${both}; ${remedy}`);
  if (!sameLine(version, sdk.version)) return [problem];
  return [{ ...problem, code: 'COTERIE_W_SDK_DUPLICATE', severity: 'warning' }];
}

/** Only a warning, because the plugin may have bundled the SDK. */
function lacksSdk({ packageName }: PluginPackage): PluginProblem {
  const message = `it needs @coterie/sdk, which it cannot import here; run "npx coterie plugins add ${packageName}"`;
  return { ...problemOf(packageName, 'COTERIE_W_SDK_MISSING', message), severity: 'warning' };
}

/**
 * Returns whether the versions are compatible: they have the same major version, or before 1.0 the same minor version.
 */
function sameLine(a: string, b: string): boolean {
  const left = parse(a);
  const right = parse(b);
  if (left === null || right === null || left.major !== right.major) return false;
  return left.major > 0 || left.minor === right.minor;
}

/**
 * Numbers from 64 to 1023 are for engines of this project, so that a new one never takes the number of a third party.
 */
function checkReserved(plugin: PluginPackage): PluginProblem[] {
  if (plugin.packageName.startsWith('@coterie/')) return [];
  return plugin.manifest.services
    .filter(({ number }) => number >= FIRST_FOREIGN_SERVICE && number < FIRST_FREE_SERVICE)
    .map(({ number }) => {
      const message = `service number ${number} is reserved for Coterie's own engines: take one from ${FIRST_FREE_SERVICE} on, or name the plugin that it forks in "replace"`;
      return problemOf(plugin.packageName, 'COTERIE_E_PLUGIN_RESERVED', message);
    });
}

/** Two plugins must not have the same name, service number, transport or capability. */
function checkDuplicates(plugins: readonly PluginPackage[]): PluginProblem[] {
  const claims: [string, (plugin: PluginPackage) => readonly (string | number)[]][] = [
    ['name', ({ manifest }) => [manifest.name]],
    ['service number', ({ manifest }) => manifest.services.map((service) => service.number)],
    ['service name', ({ manifest }) => manifest.services.map((service) => service.name)],
    ['transport', ({ manifest }) => manifest.transports],
    ['capability', ({ manifest }) => manifest.provides],
  ];
  const problems: PluginProblem[] = [];
  for (const [what, claimed] of claims) {
    const owners = new Map<string | number, PluginPackage>();
    for (const plugin of plugins) {
      for (const claim of claimed(plugin)) {
        const owner = owners.get(claim);
        owners.set(claim, owner ?? plugin);
        if (owner === undefined) continue;
        const message = `${owner.packageName} has the ${what} ${claim} too (${owner.directory}; this one: ${plugin.directory})`;
        problems.push(problemOf(plugin.packageName, 'COTERIE_E_PLUGIN_DUPLICATE', message));
      }
    }
  }
  return problems;
}
