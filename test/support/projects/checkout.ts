/** Copies of this checkout, for commands that write into it. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../root.js';
import { files } from '../sources.js';
import { memoryFolder } from './memory.js';
import { cached, sharedSync } from './shared.js';

/** Copies the project's files, and the ignored folders with these names. The times stay, so a build has nothing to do. */
export function copyCheckout(
  folder: string,
  ...ignored: readonly ('dist' | 'dist-test' | 'node_modules')[]
): void {
  const listing = ['ls-files', '-z', '--others', '--ignored', '--exclude-standard', '--directory'];
  const built = execFileSync('git', listing, { cwd: ROOT, encoding: 'utf8' })
    .split('\0')
    .filter((path) => ignored.some((name) => `/${path}`.endsWith(`/${name}/`)))
    .filter((path) => !/^(site|scripts\/release)\//.test(path));
  mkdirSync(folder, { recursive: true });
  execFileSync(
    'bash',
    ['--norc', '-o', 'pipefail', '-c', 'tar -c --format=posix --null -T - | tar -x -C "$0"', folder],
    {
      cwd: ROOT,
      input: [...files(/./), ...built].join('\0'),
    },
  );
}

/** A hash of the project's files whose paths match. */
export function keyOfFiles(pattern: RegExp): string {
  const hash = createHash('sha256');
  for (const path of files(pattern).sort()) {
    const { mode, size } = statSync(join(ROOT, path));
    hash.update(`${path}\0${mode}\0${size}\0`).update(readFileSync(join(ROOT, path)));
  }
  return hash.digest('hex');
}

let hashed: string | undefined;

/** Stands for Node's version and the project's files, apart from the test files that no package ships. */
export function checkoutKey(): string {
  return (hashed ??= process.version + keyOfFiles(/^(?!(test|packages)\/.*\.test\.ts$)./));
}

/**
 * Returns the shared folder that a shell script has filled. The script runs in a built copy, and `$0` is that folder.
 * @param key stands for all files that the result depends on
 */
export function builtBy(name: string, script: string, key = checkoutKey()): string {
  return sharedSync(cached(name, key, script), (draft) => {
    const work = memoryFolder('coterie-copy-');
    const cwd = join(work, 'checkout');
    try {
      copyCheckout(cwd, 'dist', 'dist-test', 'node_modules');
      // The npm that runs these tests names the original as its project.
      const env = Object.entries(process.env).filter(
        ([key]) => !/^npm_(package|lifecycle|config_local_prefix)/.test(key),
      );
      execFileSync('sh', ['-ec', script, draft], {
        cwd,
        env: { ...Object.fromEntries(env), TMPDIR: work },
        stdio: 'pipe',
        maxBuffer: 1 << 26,
      });
    } finally {
      rmSync(work, { recursive: true, force: true });
    }
  });
}
