/*
 * `npm install ../tax.tgz` records a path, which stays in the tarball of the dependent package. Package managers look for
 * that path in node_modules, and fail. An override would correct the path, but npm 9.2 fails on any that is a file. So
 * the project lists the dependency itself, and its copy of the tarball names the dependency as a peer.
 */
import { basename, dirname, normalize, resolve } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import lt from 'semver/functions/lt.js';
import valid from 'semver/functions/valid.js';
import { tarballOf, unpack, type PackedFile } from '../pack.js';
import {
  dependenciesOf,
  installedPackage,
  readPackageJson,
  textOfJson,
  type PackageJson,
} from '../package-json.js';
import { OWN_NAME } from './own-packages.js';
import { packageJsonIn, requestOf, type Request } from './requests.js';

/** A dependency on a file or a folder that was next to the package when its author packed it. */
interface LocalDependency {
  readonly name: string;
  /** Relative to the folder of the dependent package. */
  readonly path: string;
}

/**
 * Returns the requests, with repacked tarballs where necessary, followed by the dependencies that the project lacks.
 * `needed` holds the names of all local dependencies.
 * @throws CoterieError COTERIE_E_INSTALL if the user has to name such a dependency
 */
export function withLocalDependencies(
  given: readonly Request[],
  project: string,
): { requests: Request[]; needed: ReadonlySet<string> } {
  const requests = [...given];
  const needed = new Set<string>();
  // The list grows during this loop.
  for (const [index, request] of requests.entries()) {
    const json = request.path === undefined ? undefined : packageJsonIn(request.path);
    const candidates = json === undefined ? [] : relativeDependencies(json);
    if (candidates.length === 0) continue;
    const files = unpack(request.path!);
    const dependencies = candidates.filter((each) => !isShipped(each, files));
    if (dependencies.length === 0) continue;
    requests[index] = { ...request, repacked: withPeers(files, json!, dependencies) };
    for (const dependency of dependencies) {
      needed.add(dependency.name);
      if (requests.some(({ name }) => name === dependency.name) || isInstalled(dependency, project)) continue;
      requests.push(find(dependency, request, project));
    }
  }
  return { requests, needed };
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

/** An older version does not count. Only the name that `npm pack` has given to the tarball tells the wanted version. */
function isInstalled({ name, path }: LocalDependency, project: string): boolean {
  if (!Object.hasOwn(dependenciesOf(readPackageJson(project)), name)) return false;
  const wanted = valid(/-(\d+\.\d+\.\d+)\.tgz$/.exec(basename(path))?.[1]);
  const present = valid(installedPackage(name, project)?.version);
  return wanted === null || present === null || !lt(present, wanted);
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
function withPeers(
  files: readonly PackedFile[],
  json: PackageJson,
  dependencies: readonly LocalDependency[],
): Buffer {
  for (const { name } of dependencies) {
    delete json.dependencies?.[name];
    (json.peerDependencies ??= {})[name] = '*';
    (json.peerDependenciesMeta ??= {})[name] = { optional: true };
  }
  const data = Buffer.from(textOfJson(json));
  return tarballOf(files.map((file) => (file.path === 'package.json' ? { ...file, data } : file)));
}
