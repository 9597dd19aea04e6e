import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { attempt } from '@coterie/contract/internal';

/** Identifies the version of the code that a campaign tested. */
export interface CodeVersion {
  /** The output of `git describe` if the packages are in a Git clone, and otherwise the version of this package. */
  readonly version: string;
  /** A hash of the built files. Identical code produces the same hash. */
  readonly hash: string;
}

type PackageJson = { name: string; version: string; dependencies?: Record<string, string> };

/** The version of what would run now. @throws Error if a package is not there */
export function codeVersion(): CodeVersion {
  const own = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')) as PackageJson;
  const scope = `${own.name.split('/')[0]}/`;
  // The outcome of a schedule depends on this package, and on those of ours that it depends on.
  const dependencies = Object.keys(own.dependencies ?? {}).filter((name) => name.startsWith(scope));
  const hash = createHash('sha256');
  for (const name of [own.name, ...dependencies]) {
    const folder = fileURLToPath(new URL('.', import.meta.resolve(`${name}/package.json`)));
    for (const file of builtFiles(folder)) {
      hash.update(`${name}/${relative(folder, file)}\n`);
      hash.update(readFileSync(file));
    }
  }
  const options = { cwd: import.meta.dirname, encoding: 'utf8', stdio: 'pipe' } as const;
  const described = attempt(() => execFileSync('git', ['describe', '--always', '--dirty'], options));
  return { version: described?.trim() ?? own.version, hash: hash.digest('hex').slice(0, 16) };
}

function builtFiles(folder: string): string[] {
  return readdirSync(join(folder, 'dist'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith('.js'))
    .map(({ parentPath, name }) => join(parentPath, name))
    .sort();
}
