import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { attempt } from '@coterie/contract/internal';

/** Identifies the version of the code that a campaign tested. */
export interface CodeVersion {
  /** The output of `git describe` if the packages are in a Git clone, and otherwise the version of the testkit. */
  readonly version: string;
  /** A hash of the built files. Identical code produces the same hash. */
  readonly hash: string;
}

type PackageJson = { name: string; version: string; dependencies: Record<string, string> };

/** The version of what would run now. @throws Error if a package is not there */
export function codeVersion(): CodeVersion {
  const manifest = new URL(import.meta.resolve('@coterie/testkit/package.json'));
  const testkit = JSON.parse(readFileSync(manifest, 'utf8')) as PackageJson;
  // The outcome of a schedule depends on the campaign, on the testkit, and on the packages that the testkit runs.
  const packages = [testkit.name, ...Object.keys(testkit.dependencies)].filter((name) =>
    name.startsWith('@coterie/'),
  );
  const folders = new Map([['campaign', import.meta.dirname]]);
  for (const name of packages)
    folders.set(name, fileURLToPath(new URL('dist', import.meta.resolve(`${name}/package.json`))));
  const hash = createHash('sha256');
  for (const [name, folder] of folders) {
    for (const file of builtFiles(folder)) {
      hash.update(`${name}/${relative(folder, file)}\n`);
      hash.update(readFileSync(file));
    }
  }
  const options = { cwd: import.meta.dirname, encoding: 'utf8', stdio: 'pipe' } as const;
  const described = attempt(() => execFileSync('git', ['describe', '--always', '--dirty'], options));
  return { version: described?.trim() ?? testkit.version, hash: hash.digest('hex').slice(0, 16) };
}

function builtFiles(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith('.js'))
    .map(({ parentPath, name }) => join(parentPath, name))
    .sort();
}
