import { cpSync, existsSync, lstatSync, mkdirSync, readFileSync, readdirSync, symlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { ROOT } from '@coterie/test-support';

/** What is taken from the release: its tests, and the manual and the examples that they run. */
const KEPT = ['test', 'docs', 'examples', 'README.md'];
const KEPT_IN_PACKAGES = ['test', 'dist-test', 'README.md'];
const IMPORT = /from '([^']+)'/g;

/** Fills `folder` with a copy of this build, in which the tests are those of a built release. */
export function overlay(release: string, folder: string): void {
  const copy = (from: string, path: string): void => {
    if (existsSync(join(from, path)))
      cpSync(join(from, path), join(folder, path), { recursive: true, verbatimSymlinks: true });
  };
  const fill = (path: string, kept: readonly string[], skipped: readonly string[] = []): void => {
    for (const name of kept) copy(release, join(path, name));
    for (const name of readdirSync(join(ROOT, path)))
      if (![...kept, ...skipped].includes(name)) copy(ROOT, join(path, name));
  };
  fill('.', KEPT, ['.git', 'bench', 'build', 'node_modules', 'packages', 'site']);
  for (const name of readdirSync(join(ROOT, 'packages'))) fill(join('packages', name), KEPT_IN_PACKAGES);
  for (const name of readdirSync(join(ROOT, 'node_modules'))) {
    const path = join('node_modules', name);
    // The links to the project's own packages are relative, and so lead into the copy.
    if (name === '@acme') copy(release, path);
    else if (name === '@coterie' || lstatSync(join(ROOT, path)).isSymbolicLink()) copy(ROOT, path);
    else {
      mkdirSync(join(folder, 'node_modules'), { recursive: true });
      symlinkSync(join(ROOT, path), join(folder, path));
    }
  }
}

/** The test files that import only the entry points of packages, as a user's program does. Simulations are too long. */
export function publicTests(folder: string): string[] {
  const packages = readdirSync(join(folder, 'packages')).map((name) => join('packages', name, 'test'));
  const sources = ['test', 'examples', ...packages]
    .filter((path) => existsSync(join(folder, path)))
    .flatMap((path) => filesBelow(folder, path));
  const isPublic = (file: string, seen = new Set<string>()): boolean => {
    if (seen.has(file) || !existsSync(join(folder, file))) return true;
    seen.add(file);
    return Array.from(readFileSync(join(folder, file), 'utf8').matchAll(IMPORT)).every(
      ([, specifier = '']) => {
        if (!specifier.startsWith('.')) return basename(specifier) !== 'internal';
        const path = join(dirname(file), specifier);
        return !/^packages\/[^/]+\/dist\//.test(path) && isPublic(path.replace(/\.js$/, '.ts'), seen);
      },
    );
  };
  return sources.filter(
    (file) => file.endsWith('.test.ts') && !file.includes('/test/simulation/') && isPublic(file),
  );
}

function filesBelow(folder: string, path: string): string[] {
  return readdirSync(join(folder, path), { recursive: true, encoding: 'utf8' }).map((name) =>
    join(path, name),
  );
}

export function compiled(file: string): string {
  const built = file.startsWith('test/')
    ? file.replace('test/', 'test/dist-test/')
    : file.replace('/test/', '/dist-test/');
  return built.replace(/\.ts$/, '.js');
}
