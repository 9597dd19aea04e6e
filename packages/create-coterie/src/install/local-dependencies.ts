/*
 * `npm install ../tax.tgz` records a path, which stays in the tarball of the dependent package. Package managers look for
 * that path in node_modules, and fail. An override would correct the path, but npm 9.2 fails on any that is a file. So
 * the project lists the dependency itself, and its copy of the tarball names the dependency as a peer. All plugins
 * then share one copy of a library, so they have to agree on its version.
 */
import { basename, dirname, join, normalize, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { CoterieError } from '@coterie/sdk';
import { attempt } from '@coterie/sdk/internal';
import lt from 'semver/functions/lt.js';
import satisfies from 'semver/functions/satisfies.js';
import valid from 'semver/functions/valid.js';
import { tarballOf, unpack, type PackedFile } from '../pack.js';
import {
  dependenciesOf,
  installedPackage,
  pathOf,
  readPackageJson,
  textOfJson,
  type Dependencies,
  type PackageJson,
} from '../package-json.js';
import { isWithin } from './files.js';
import { OWN_NAME } from './own-packages.js';
import { packageJsonIn, requestOf, type Request } from './requests.js';

/** A dependency on a file or a folder that was next to the package when its author packed it. */
interface LocalDependency {
  readonly name: string;
  /** Relative to the folder of the dependent package. */
  readonly path: string;
}

/** The package.json of a repacked tarball. */
interface Repacked extends PackageJson {
  /**
   * The exact version of each library among the peers. The peers' own ranges stay `*`, because npm drops a package if
   * one command upgrades both that package and the peer that it has pinned.
   */
  coterieLibraries?: Dependencies;
}

/** The versions of a package that another one accepts. */
interface Demand {
  readonly dependent: string;
  readonly name: string;
  readonly range: string;
}

/**
 * Returns the requests, with repacked tarballs where necessary, followed by the dependencies that the project lacks.
 * `needed` holds the names of all local dependencies.
 * @throws CoterieError COTERIE_E_INSTALL if the user has to name such a dependency, or if versions conflict
 */
export function withLocalDependencies(
  given: readonly Request[],
  project: string,
): { requests: Request[]; needed: ReadonlySet<string> } {
  const requests = [...given];
  const demands: Demand[] = [];
  // The list grows during this loop.
  for (const [index, request] of requests.entries()) {
    const json = request.path === undefined ? undefined : packageJsonIn(request.path);
    const candidates = json === undefined ? [] : relativeDependencies(json);
    if (candidates.length === 0) continue;
    const files = unpack(request.path!);
    const dependencies = candidates.filter((each) => !isShipped(each, files));
    if (dependencies.length === 0) continue;
    const peers: Dependencies = {};
    for (const dependency of dependencies) {
      const { name } = dependency;
      const wanted = versionOf(dependency, request);
      const isPresent = (): boolean =>
        isInstalled(name, wanted, project) && !isOtherBuild(dependency, request, project);
      if (!requests.some((each) => each.name === name) && !isPresent())
        requests.push(find(dependency, request, project));
      const requested = requests.find((each) => each.name === name);
      const chosen = requested ? packageOf(requested) : listedPackage(name, project);
      peers[name] = (isLibrary(chosen) && wanted) || '*';
      demands.push({ dependent: request.name!, name, range: peers[name] });
    }
    requests[index] = { ...request, repacked: withPeers(files, json!, peers) };
  }
  const staying = Object.keys(dependenciesOf(readPackageJson(project))).filter(
    (name) => isVendored(name, project) && !requests.some((each) => each.name === name),
  );
  const all = [...demands, ...staying.flatMap((name) => demandsOf(name, project))];
  for (const [index, request] of requests.entries()) {
    refuseConflict(request, all);
    if (index >= given.length) refuseGuess(request, all.slice(demands.length), project);
  }
  return { requests, needed: new Set(demands.map(({ name }) => name)) };
}

/** Coterie's own packages are left to `pinOwnPackages`. */
function relativeDependencies({ dependencies, peerDependencies }: PackageJson): LocalDependency[] {
  return Object.entries({ ...peerDependencies, ...dependencies }).flatMap(([name, spec]) => {
    const path = /^(?:file:|link:|portal:|(?=\.\.?\/))([^/~].*)/.exec(spec)?.[1];
    return path === undefined || OWN_NAME.test(name) ? [] : { name, path };
  });
}

function isShipped({ name, path }: LocalDependency, files: readonly PackedFile[]): boolean {
  const places = [normalize(`${path}/`), `node_modules/${name}/`];
  return files.some((file) => places.some((place) => `${file.path}/`.startsWith(place)));
}

/** Returns the version of the tarball to which the path leads, or else the version in the name from `npm pack`. */
function versionOf({ name, path }: LocalDependency, dependent: Request): string | null {
  const json = packageJsonIn(resolve(dirname(dependent.path!), path));
  if (json?.name === name) return valid(json.version);
  // `vendorTarball` may have appended a checksum.
  const file = basename(dirname(path)) === 'vendor' ? path.replace(/-[\da-f]{8}\.tgz$/, '.tgz') : path;
  return valid(/-(v?\d+\.\d+\.\d+.*)\.tgz$/.exec(basename(file))?.[1]);
}

/** A library must have the wanted version. A plugin may be newer, because the operator chooses which version runs. */
function isInstalled(name: string, wanted: string | null, project: string): boolean {
  if (!Object.hasOwn(dependenciesOf(readPackageJson(project)), name)) return false;
  const json = listedPackage(name, project);
  const present = valid(json?.version);
  return wanted === null || present === null || (isLibrary(json) ? present === wanted : !lt(present, wanted));
}

/** Whether the path leads to other code than the project's library has. A private library often keeps its version. */
function isOtherBuild({ name, path }: LocalDependency, dependent: Request, project: string): boolean {
  const present = listedPackage(name, project);
  if (!isLibrary(present)) return false;
  const source = resolve(dirname(dependent.path!), path);
  const ofFolder = attempt(() => readPackageJson(source));
  if (ofFolder?.name === name) return ofFolder.version !== present.version;
  if (packageJsonIn(source)?.name !== name || !isVendored(name, project)) return false;
  // The project's copy may have been repacked with another package.json.
  const filesOf = (tarball: string): Map<string, unknown> =>
    new Map(unpack(tarball, (file) => file !== 'package.json').map((file) => [file.path, file.data]));
  return attempt(() => !isDeepStrictEqual(filesOf(source), filesOf(listedPath(name, project)!))) ?? false;
}

function isLibrary(json: PackageJson | undefined): json is PackageJson {
  return json !== undefined && json.coterie === undefined;
}

/** Returns undefined for a package that only the package manager can fetch. */
function packageOf({ path }: Request): PackageJson | undefined {
  return path === undefined ? undefined : packageJsonIn(path);
}

/** Returns a dependency of the project, also if a fresh clone has not installed it yet. */
function listedPackage(name: string, project: string): PackageJson | undefined {
  const path = listedPath(name, project);
  return (path === undefined ? undefined : packageJsonIn(path)) ?? installedPackage(name, project);
}

function listedPath(name: string, project: string): string | undefined {
  return pathOf(dependenciesOf(readPackageJson(project))[name], project);
}

/** Whether `plugins add` has installed this dependency from a tarball. */
function isVendored(name: string, project: string): boolean {
  const path = listedPath(name, project);
  return path !== undefined && isWithin(join(project, 'vendor'), path);
}

function demandsOf(dependent: string, project: string): Demand[] {
  const json: Repacked | undefined = listedPackage(dependent, project);
  const ranges = { ...json?.peerDependencies, ...json?.coterieLibraries };
  return Object.entries(ranges).map(([name, range]) => ({ dependent, name, range }));
}

function refuseConflict(request: Request, demands: readonly Demand[]): void {
  const json = packageOf(request);
  if (!isLibrary(json)) return;
  const all = demands.filter(({ name, range }) => name === request.name && range !== '*');
  if (all.every(({ range }) => satisfies(json.version, range))) return;
  const needs = all.map(({ dependent, range }) => `${dependent} needs ${range}`).join(', ');
  throw new CoterieError(
    'COTERIE_E_INSTALL',
    `the project can hold only one version of ${request.name}, and this change would install ${json.version}, but ${needs}: add packages that agree on the version in one command, or remove one of them`,
  );
}

/** Keeps the command from replacing a library by itself if it cannot tell which build the library's users need. */
function refuseGuess({ name = '', path }: Request, staying: readonly Demand[], project: string): void {
  if (!Object.hasOwn(dependenciesOf(readPackageJson(project)), name)) return;
  const present = listedPackage(name, project);
  if (!isLibrary(present)) return;
  const isRebuilt = packageJsonIn(path!)?.version === present.version;
  const user = isVendored(name, project)
    ? staying.find((each) => each.name === name && (isRebuilt || each.range === '*'))?.dependent
    : 'the project itself';
  if (user === undefined) return;
  throw new CoterieError(
    'COTERIE_E_INSTALL',
    `this change would replace ${name} ${present.version}, which ${user} uses: if that is safe, also name ${path} in the command`,
  );
}

/** `npm pack` writes the tarball into the folder of its package, so the path still leads to the dependency from there. */
function find({ name, path }: LocalDependency, dependent: Request, project: string): Request {
  const file = resolve(dirname(dependent.path!), path);
  const json = packageJsonIn(file);
  const refusal = (reason: string): CoterieError =>
    new CoterieError(
      'COTERIE_E_INSTALL',
      `${dependent.name} depends on ${name} (${path}), ${reason}: name the tarballs of both packages in one command`,
    );
  if (json?.name !== name) throw refusal(`but ${file} is no tarball of that package`);
  // Every plugin that a project lists runs, and a plugin may depend on an engine only for its client.
  if (json.coterie !== undefined && json.coterie.kind !== 'service')
    throw refusal('which would then run on this node too');
  return requestOf(file, project);
}

/** The peers are optional, so that no package manager asks a registry for a private name. */
function withPeers(files: readonly PackedFile[], json: Repacked, peers: Dependencies): Buffer {
  for (const [name, range] of Object.entries(peers)) {
    delete json.dependencies?.[name];
    if (range !== '*') (json.coterieLibraries ??= {})[name] = range;
    (json.peerDependencies ??= {})[name] = '*';
    (json.peerDependenciesMeta ??= {})[name] = { optional: true };
  }
  const data = Buffer.from(textOfJson(json));
  return tarballOf(files.map((file) => (file.path === 'package.json' ? { ...file, data } : file)));
}
