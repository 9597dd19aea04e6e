import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import type { File } from './templates.js';

/** The folder in which this package is, beside the others of Coterie: `packages` in a clone, or a `node_modules`. */
const here = resolve(import.meta.dirname, '../..');

const NPMRC = `# The packages of Coterie come from folders. Copies of them share one SDK with this project, and links would not.
install-links=true
`;

type Dependencies = Record<string, string>;

interface PackageJson {
  readonly name: string;
  dependencies?: Dependencies;
  optionalDependencies?: Dependencies;
  devDependencies?: Dependencies;
}

/**
 * Makes `npm install` work in a new project. If this package came from a registry, that registry has the others of Coterie too.
 * Otherwise the project depends on the folders beside this one, also for what they need of each other.
 * @param directory of the project
 */
export function withLocalPackages(
  files: readonly File[],
  directory: string,
  folder: string = here,
): readonly File[] {
  if (isFromRegistry(folder)) return files;
  const local = packagesIn(folder);
  const change = (text: string): string => {
    const json = JSON.parse(text) as PackageJson;
    const needed = new Set(Object.keys({ ...json.dependencies, ...json.devDependencies }));
    for (const name of needed) {
      const found = local.get(name);
      if (found === undefined) continue;
      // The dependencies of a daemon are its plugins, so the others stand apart.
      const list =
        json.dependencies?.[name] === undefined ? (json.devDependencies ??= {}) : json.dependencies;
      list[name] = `file:${relative(directory, found.path)}`;
      for (const more of Object.keys({ ...found.json.dependencies, ...found.json.optionalDependencies }))
        needed.add(more);
    }
    return `${JSON.stringify(json, undefined, 2)}\n`;
  };
  return [
    { path: '.npmrc', text: NPMRC },
    ...files.map(({ path, text }) => ({ path, text: path === 'package.json' ? change(text) : text })),
  ];
}

function packagesIn(
  folder: string,
): ReadonlyMap<string, { readonly path: string; readonly json: PackageJson }> {
  const within = (parent: string): string[] => readdirSync(parent).map((name) => join(parent, name));
  const paths =
    basename(folder) === 'node_modules'
      ? [...within(join(folder, '@coterie')), join(folder, 'create-coterie')]
      : within(folder);
  return new Map(
    paths
      .filter((path) => existsSync(join(path, 'package.json')))
      .map((path) => {
        const json = JSON.parse(readFileSync(join(path, 'package.json'), 'utf8')) as PackageJson;
        return [json.name, { path, json }];
      }),
  );
}

/** npm keeps a list of what it has installed, with the address of each package. */
function isFromRegistry(folder: string): boolean {
  try {
    const lock = JSON.parse(readFileSync(join(folder, '.package-lock.json'), 'utf8')) as {
      packages: Record<string, { resolved?: string } | undefined>;
    };
    return /^https?:.*\/-\//.test(lock.packages['node_modules/create-coterie']?.resolved ?? '');
  } catch {
    return false;
  }
}
