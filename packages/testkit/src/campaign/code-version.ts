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

/** The version of what would run now. @throws Error if a package is not there */
export function codeVersion(): CodeVersion {
  const hash = createHash('sha256');
  for (const name of packages()) {
    const folder = packageFolder(name);
    for (const file of builtFiles(folder)) {
      hash.update(`${name}/${relative(folder, file)}\n`);
      hash.update(readFileSync(file));
    }
  }
  return { version: version(), hash: hash.digest('hex').slice(0, 16) };
}

/** What the outcome of a schedule depends on: this package, and those of ours that it depends on. */
function packages(): string[] {
  const { name, dependencies = {} } = packageJson();
  const scope = `${name.split('/')[0]}/`;
  return [name, ...Object.keys(dependencies).filter((each) => each.startsWith(scope))];
}

function packageJson(): { name: string; version: string; dependencies?: Record<string, string> } {
  return JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')) as ReturnType<
    typeof packageJson
  >;
}

function packageFolder(name: string): string {
  return fileURLToPath(new URL('.', import.meta.resolve(`${name}/package.json`)));
}

function builtFiles(folder: string): string[] {
  return readdirSync(join(folder, 'dist'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith('.js'))
    .map(({ parentPath, name }) => join(parentPath, name))
    .sort();
}

function version(): string {
  const options = { cwd: import.meta.dirname, encoding: 'utf8', stdio: 'pipe' } as const;
  const described = attempt(() => execFileSync('git', ['describe', '--always', '--dirty'], options));
  return described?.trim() ?? packageJson().version;
}
