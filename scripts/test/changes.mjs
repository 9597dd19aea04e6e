/** Finds the tests that the recent changes concern. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { TESTS_OF_PACKAGE } from './suites.mjs';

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
 * @returns {{ changed: string[], related: string[] }} the tests that have changed or import a changed helper, and those
 * that are in a changed package, name it or exercise it, each by their latest change
 */
export function concernedTests(root, files, changes) {
  const tests = files.map((file) => {
    const text = readFileSync(join(root, file), 'utf8');
    const all = (pattern) => Array.from(text.matchAll(pattern), ([, match]) => match);
    return {
      file,
      helpers: all(/from '(\.[^']+)\.js'/g).map((path) => posix.join(file, '..', `${path}.ts`)),
      named: all(/(?:@coterie|packages)\/([\w-]+)/g).map((name) => `packages/${name}`),
    };
  });
  const [changed, related] = [new Set(), new Set()];
  for (const paths of changes) {
    const packages = [...new Set(paths.flatMap((path) => OF_PACKAGE.exec(path)?.[1] ?? []))];
    const add = (to, isConcerned) => tests.filter(isConcerned).forEach(({ file }) => to.add(file));
    add(changed, ({ file }) => paths.includes(file));
    add(changed, ({ helpers }) => helpers.some((path) => paths.includes(path)));
    add(related, ({ file }) => packages.some((folder) => file.startsWith(`${folder}/`)));
    const listed = packages.flatMap((folder) => TESTS_OF_PACKAGE[posix.relative('packages', folder)] ?? []);
    for (const start of listed) if (!start.endsWith('/')) add(related, ({ file }) => file.startsWith(start));
    add(related, ({ named }) => named.some((prefix) => packages.some((folder) => folder.startsWith(prefix))));
    add(related, ({ file }) => listed.some((start) => file.startsWith(start)));
  }
  return { changed: [...changed], related: [...related] };
}
