import { dirname, join, resolve } from 'node:path';
import { attempt, isObject, parseJson } from '@coterie/contract/internal';
import { objectOrEmpty } from './json.js';
import type { PackageFiles, PluginProblem } from './plugin-package.js';
import { errorOf } from './problems.js';
import { failureOf } from './thrown.js';

/** A dependency of a project. Nothing of it has been checked. */
export interface InstalledPackage {
  readonly packageName: string;
  readonly directory: string;
  /** Undefined if its package.json is not a JSON object. */
  readonly json: PackageJson | undefined;
}

/** A package that a program names itself, instead of a project's package.json. */
export interface ListedPackage {
  readonly packageName: string;
  readonly directory: string;
  /** Overrides the key `coterie` of its package.json, which may then be missing. */
  readonly manifest?: unknown;
}

export interface PackageJson {
  readonly name?: unknown;
  readonly version?: unknown;
  readonly dependencies?: unknown;
  readonly peerDependencies?: unknown;
  readonly optionalDependencies?: unknown;
  readonly devDependencies?: unknown;
  readonly keywords?: unknown;
  /** Marks a package that has no code, and exports that of the package with this name. */
  readonly aliasOf?: unknown;
  readonly coterie?: unknown;
}

const PACKAGE_NAME = /^(@[a-z0-9~-][a-z0-9._~-]*\/)?[a-z0-9~-][a-z0-9._~-]*$/i;

/**
 * Returns the folder of the daemon's project: that of the first package.json from `start` upwards, other than this
 * package's own.
 */
export function findProject(start: string, files: PackageFiles): string | undefined {
  for (const directory of upwards(start)) {
    const text = files.readFile(join(directory, 'package.json'));
    if (text !== undefined && parse(text)?.name !== '@coterie/core') return directory;
  }
  return undefined;
}

/**
 * Returns a daemon's second project, whose plugins follow its own. A project that a system package manager has
 * installed is read-only, so it names such a project in `coterie.project`. Returns undefined if there is none, or it
 * has no package.json.
 */
export function addedProject(project: string, files: PackageFiles): string | undefined {
  const { project: added } = objectOrEmpty(readPackageJson(project, files)?.coterie);
  if (typeof added !== 'string') return undefined;
  const folder = resolve(project, added);
  return files.readFile(join(folder, 'package.json')) === undefined ? undefined : folder;
}

/** Yields the dependencies of the daemon's project and of the added one, and a problem for each that is missing. */
export function* installedPackages(
  project: string | readonly ListedPackage[],
  files: PackageFiles,
): Generator<InstalledPackage | PluginProblem> {
  if (typeof project !== 'string') {
    const sorted = project.toSorted((a, b) => (a.packageName < b.packageName ? -1 : 1));
    return yield* located(new Map(sorted.map((listed) => [listed.packageName, listed])), files);
  }
  yield* installedIn(project, files);
  const added = addedProject(project, files);
  if (added !== undefined) yield* installedIn(added, files);
}

function* installedIn(project: string, files: PackageFiles): Generator<InstalledPackage | PluginProblem> {
  const own = readPackageJson(project, files);
  if (own === undefined) {
    yield errorOf('COTERIE_E_PROJECT', `${whyUnreadable(project, files)}.`);
    return;
  }
  const { names, home } = pluginsOf(own, project) ?? { names: dependencies(own), home: project };
  yield* located(new Map(names.map((packageName) => [packageName, home])), files);
}

/**
 * Finds packages by path, as Node does: a package that hides its package.json behind `exports`, or is linked, is found
 * too. A package may {@link pluginsOf stand for others}.
 * @param wanted by name: the folder from which to look for the package, or the package itself
 */
function* located(
  wanted: Map<string, string | ListedPackage>,
  files: PackageFiles,
): Generator<InstalledPackage | PluginProblem> {
  for (const [packageName, from] of wanted) {
    const isListed = typeof from !== 'string';
    const directory = isListed ? files.realpath(from.directory) : findPackage(packageName, from, files);
    if (directory === undefined) {
      const message = isListed
        ? `${packageName}: ${from.directory} does not exist.`
        : `${packageName}: ${join(from, 'package.json')} depends on it, but it is not installed.`;
      yield errorOf('COTERIE_E_PLUGIN_NOT_INSTALLED', message, packageName);
      continue;
    }
    const own = readPackageJson(directory, files);
    const json = isListed && from.manifest !== undefined ? { ...own, coterie: from.manifest } : own;
    const inner = json && pluginsOf(json, directory);
    if (inner === undefined) yield { packageName, directory, json };
    // The project's own choice of a package comes first.
    else for (const name of inner.names) if (!wanted.has(name)) wanted.set(name, inner.home);
  }
}

/**
 * Returns the packages that a meta-package lists in `coterie.plugins`, by name or with the word `dependencies`. They
 * are resolved from its folder, or from the subfolder in `coterie.from`. Returns undefined for an ordinary package.
 */
function pluginsOf(
  json: PackageJson,
  directory: string,
): { names: readonly string[]; home: string } | undefined {
  const { plugins, from } = objectOrEmpty(json.coterie);
  const names: unknown = plugins === 'dependencies' ? dependencies(json) : plugins;
  if (!Array.isArray(names) || !names.every((name) => typeof name === 'string')) return undefined;
  return { names, home: typeof from === 'string' ? join(directory, from) : directory };
}

/** Returns undefined if the file is missing, or is not a JSON object. */
export function readPackageJson(directory: string, files: PackageFiles): PackageJson | undefined {
  return parse(files.readFile(join(directory, 'package.json')) ?? '');
}

/** Says why {@link readPackageJson} has returned undefined. */
export function whyUnreadable(directory: string, files: PackageFiles): string {
  const file = join(directory, 'package.json');
  const text = files.readFile(file);
  if (text !== undefined) return `${file} ${failureOf(() => parseJson(text)) ?? 'is not a JSON object'}`;
  return `${file} ${files.realpath(file) === undefined ? 'does not exist' : 'cannot be read'}`;
}

function dependencies(json: PackageJson): string[] {
  return Object.keys(objectOrEmpty(json.dependencies)).sort();
}

/** The names of the packages that a package needs at run time. */
export function neededBy(directory: string, files: PackageFiles): string[] {
  const json = readPackageJson(directory, files);
  return Object.keys({
    ...objectOrEmpty(json?.dependencies),
    ...objectOrEmpty(json?.peerDependencies),
  }).sort();
}

/** The folder of an installed package, symlinks resolved, as seen from a folder. */
export function findPackage(packageName: string, from: string, files: PackageFiles): string | undefined {
  if (!PACKAGE_NAME.test(packageName)) return undefined;
  for (const directory of upwards(from)) {
    const candidate = join(directory, 'node_modules', packageName);
    if (files.readFile(join(candidate, 'package.json')) !== undefined) return files.realpath(candidate);
  }
  return undefined;
}

/** The version that a package says it has; undefined if that cannot be read. */
export function packageVersion(directory: string, files: PackageFiles): string | undefined {
  const version = readPackageJson(directory, files)?.version;
  return typeof version === 'string' ? version : undefined;
}

function* upwards(start: string): Generator<string> {
  for (let directory = resolve(start); ; directory = dirname(directory)) {
    yield directory;
    if (directory === dirname(directory)) return;
  }
}

function parse(text: string): PackageJson | undefined {
  const json = attempt(() => parseJson(text));
  return isObject(json) ? json : undefined;
}
