/** Finds the tests that the recent changes concern. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';

/** A release changes every package.json, and a test is no change of its package. */
const OF_PACKAGE = /^((?:packages|examples)\/[^/]+)\/(?!test\/|package\.json$)/;

/**
 * Needs neither tags nor a remote. A release that is checked out counts as a change since the one before.
 *
 * @param {string} root
 * @returns {string[][]} the uncommitted paths, and those of each commit since the last release, the latest first
 */
export function recentChanges(root) {
  const git = (...args) =>
    execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: 'pipe', maxBuffer: 1 << 28 }).trim();
  const head = git('rev-parse', 'HEAD');
  const release = git('log', '-2', '--format=%H', '-G^  "version":', '--', 'package.json')
    .split('\n')
    .find((commit) => commit !== head);
  return [
    `${git('diff', '--name-only', 'HEAD')}\n${git('ls-files', '--others', '--exclude-standard')}`,
    ...git('log', '--name-only', '--format=%x00', release ? `${release}..HEAD` : 'HEAD').split('\0'),
  ]
    .map((paths) => paths.split('\n').filter(Boolean))
    .filter((paths) => paths.length > 0);
}

/**
 * @param {string} root
 * @param {readonly string[]} files test files, whose order breaks ties
 * @param {readonly string[][]} changes those of {@link recentChanges}
 * @returns {string[]} for each change in turn, the tests that it has changed, those that import a helper that it has
 * changed, and those of the packages that it has changed
 */
export function concernedTests(root, files, changes) {
  const helpersOf = (file) =>
    Array.from(readFileSync(join(root, file), 'utf8').matchAll(/from '(\.[^']+)\.js'/g), ([, path]) =>
      posix.join(file, '..', `${path}.ts`),
    );
  const helpers = new Map(files.map((file) => [file, helpersOf(file)]));
  const concerned = changes.flatMap((paths) => {
    const packages = paths.flatMap((path) => OF_PACKAGE.exec(path)?.[1] ?? []);
    return [
      ...files.filter((file) => paths.includes(file)),
      ...files.filter((file) => helpers.get(file)?.some((path) => paths.includes(path))),
      ...files.filter((file) => packages.some((folder) => file.startsWith(`${folder}/`))),
    ];
  });
  return [...new Set(concerned)];
}
