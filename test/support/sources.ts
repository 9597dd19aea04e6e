import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './root.js';

/** Lists the files of the project with their paths from the root, with new files that are not committed yet. */
export function files(pattern: RegExp): string[] {
  const listed = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
    cwd: ROOT,
    encoding: 'utf8',
    maxBuffer: 1 << 26,
  });
  const deleted = execFileSync('git', ['ls-files', '-z', '--deleted'], { cwd: ROOT, encoding: 'utf8' }).split(
    '\0',
  );
  return listed.split('\0').filter((path) => pattern.test(path) && !deleted.includes(path));
}

export function text(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}
