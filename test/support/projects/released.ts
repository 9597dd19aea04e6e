import { execFile, execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ROOT } from '../index.js';
import { pinsOf, previousRelease, type Release } from './releases.js';
import { shared } from './shared.js';

function commitOf(release: Release): string {
  if (release.commit !== undefined) return release.commit;
  const args = ['log', '--diff-filter=A', '--format=%h', '--', join(pinsOf(release), 'stored.json')];
  return execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' }).trim().split('\n').at(-1)!;
}

/**
 * Returns a built checkout of the previous release: `$RELEASED_PROJECT`, or one that is built once and kept in `.git`.
 * Tests build no other release.
 */
export async function releasedProject(): Promise<string> {
  const given = process.env['RELEASED_PROJECT'];
  if (given) return given;
  const run = async (script: string, ...args: string[]): Promise<string> =>
    (await promisify(execFile)('sh', ['-ec', script, ...args], { cwd: ROOT, maxBuffer: 1 << 26 })).stdout;
  const commit = commitOf(previousRelease);
  const git = (await run('git rev-parse --path-format=absolute --git-common-dir')).trim();
  return shared(join(git, `release-${commit}`), (draft) =>
    run(
      'git archive "$0" | tar -x -C "$1"; cd "$1"; npm_config_prefer_offline=true npm run build',
      commit,
      draft,
    ),
  );
}
