import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { root } from '../house/sources.js';

let made: string | undefined;

/** The path of the tarball that a release of this clone would have. */
export function releaseTarball(): string {
  made ??= join(
    root,
    execFileSync('npm', ['run', '--silent', 'tarball'], { cwd: root, encoding: 'utf8' }).trim(),
  );
  return made;
}
