import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';

let made: string | undefined;

/** The path of the tarball that a release of this clone would have. */
export function releaseTarball(): string {
  made ??= join(
    ROOT,
    execFileSync('npm', ['run', '--silent', 'tarball'], { cwd: ROOT, encoding: 'utf8' }).trim(),
  );
  return made;
}
