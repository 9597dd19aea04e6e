import { execFile, execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ROOT } from '../index.js';
import { pinsOf, readPin, releases, type Release } from './releases.js';

export function commitOf(release: Release): string {
  if (release.commit !== undefined) return release.commit;
  const args = ['log', '--diff-filter=A', '--format=%h', '--', join(pinsOf(release), 'stored.json')];
  return execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' }).trim().split('\n').at(-1)!;
}

/** Members came with the history. */
const withMembers = releases
  .map((release) => ({
    ...release,
    features: readPin<{ features: readonly string[] }>(release, 'stored.json').features,
  }))
  .filter(({ features }) => features.includes('history'));

/** The oldest release with members and the previous one, which tests build. The pins cover all releases. */
export const RELEASES = [withMembers[0]!, withMembers.at(-1)!].map((release) => ({
  ...release,
  commit: commitOf(release),
}));

/** Scenarios run in the background, so two tests can ask for a release while it is being built. */
const builds = new Map<string, Promise<string>>();

/** Returns a built checkout of a released commit: `$RELEASED_PROJECT`, or one that is built once and kept in `.git`. */
export async function releasedProject(commit: string): Promise<string> {
  const given = process.env['RELEASED_PROJECT'];
  if (given) return given;
  if (!builds.has(commit)) builds.set(commit, build(commit));
  return builds.get(commit)!;
}

async function build(commit: string): Promise<string> {
  const run = async (script: string, ...args: string[]): Promise<string> =>
    (await promisify(execFile)('sh', ['-ec', script, ...args], { cwd: ROOT, maxBuffer: 1 << 26 })).stdout;
  const folder = join(
    (await run('git rev-parse --path-format=absolute --git-common-dir')).trim(),
    `release-${commit}`,
  );
  if (existsSync(folder)) return folder;
  const draft = mkdtempSync(`${folder}-`);
  try {
    await run(
      'git archive "$0" | tar -x -C "$1"; cd "$1"; npm_config_prefer_offline=true npm run build',
      commit,
      draft,
    );
    // Another test process may have built it meanwhile.
    if (!existsSync(folder)) renameSync(draft, folder);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
  return folder;
}
