/** Turns the arguments of `npm test` into mocha processes. */
import { existsSync, readdirSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import { root } from '../build/ready.mjs';
import { FIXED_PART, GROUPS, PORTABLE } from './suites.mjs';

/**
 * @typedef {{ path: string, titles?: readonly string[] }} Selection A test file or a folder, or some tests of it.
 * @typedef {{ suite: string, alone: boolean, files: readonly Selection[] }} Job One mocha process.
 */

const PACKAGE = /^(packages|examples)\/[^/]+$/;

/** @param {string} file a test file or folder, compiled or not @returns {string} its source, relative to the root */
export function sourceOf(file) {
  return relative(root, resolve(root, file))
    .replaceAll(sep, '/')
    .replace(/(^test\/)?dist-test/, 'test')
    .replace(/\.js$/, '.ts');
}

/** @param {string} source @returns {string} */
export function compiledOf(source) {
  const folder = projectOf(source);
  const output = folder === 'test' ? 'test/dist-test' : folder.replace(/test$/, 'dist-test');
  return output + source.slice(folder.length).replace(/\.ts$/, '.js');
}

/** @param {string} source @returns {string} the folder whose tsconfig.json compiles it */
export function projectOf(source) {
  return source.startsWith('test/') ? 'test' : source.split('/', 3).join('/');
}

/**
 * @param {readonly string[]} targets suites, packages, folders of tests and test files
 * @param {readonly Selection[]} fixedPart what `fixed` stands for
 * @returns {Job[]}
 * @throws {Error} if a target matches no file
 */
export function plan(targets, fixedPart = FIXED_PART) {
  const all = testFiles();
  const selected = new Map();
  for (const { path, titles } of targets.flatMap((path) => (path === 'fixed' ? fixedPart : [{ path }]))) {
    const files = all.filter(matcherOf(path));
    if (files.length === 0) throw new Error(`"${path}" is no suite, and matches no test file.`);
    for (const file of files) {
      const earlier = selected.has(file) ? selected.get(file) : [];
      selected.set(file, titles && earlier && [...earlier, ...titles]);
    }
  }
  return GROUPS.map((group) => ({
    suite: group.suite,
    alone: group.alone ?? false,
    files: all
      .filter((path) => selected.has(path) && groupOf(path) === group)
      .map((path) => ({ path, titles: selected.get(path) })),
  })).filter(({ files }) => files.length > 0);
}

/** A package stands for its quick and long tests, and its folder `test` for all. */
function matcherOf(target) {
  if (GROUPS.some(({ suite }) => suite === target)) return (file) => groupOf(file).suite === target;
  const path = sourceOf(target);
  if (PACKAGE.test(path))
    return (file) => file.startsWith(`${path}/`) && PORTABLE.includes(groupOf(file).suite);
  return (file) => file === path || file.startsWith(`${path}/`);
}

function groupOf(file) {
  return GROUPS.find(({ files }) => files.test(file));
}

function testFiles() {
  const ofPackages = ['packages', 'examples'].flatMap((parent) =>
    readdirSync(join(root, parent)).map((name) => join(root, parent, name, 'test')),
  );
  return [...ofPackages, join(root, 'test')]
    .filter((folder) => existsSync(folder))
    .flatMap((folder) => readdirSync(folder, { recursive: true }).map((path) => join(folder, path)))
    .filter((path) => path.endsWith('.test.ts'))
    .map(sourceOf)
    .sort();
}
