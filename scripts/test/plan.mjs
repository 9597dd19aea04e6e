/** Turns the arguments of `npm test` into test files. */
import { existsSync, readdirSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import { root } from '../build/ready.mjs';
import { GROUPS, PORTABLE, SCRIPTS, TIERS } from './suites.mjs';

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
 * @param {readonly string[]} targets tiers, suites, packages, folders of tests, test files, and endings such as `*.long.test.ts`
 * @returns {string[]} test files, and names of scripts
 * @throws {Error} if a target matches no file
 */
export function filesOf(targets) {
  const all = [...SCRIPTS, ...testFiles()];
  const selected = targets
    .flatMap((name) => TIERS[name] ?? name)
    .flatMap((target) => {
      const files = all.filter(matcherOf(target));
      if (files.length === 0) throw new Error(`"${target}" is no suite, and matches no test file.`);
      return files;
    });
  return [...new Set(selected)];
}

/** A package stands for its quick and long tests, and its folder `test` for all. */
function matcherOf(target) {
  if (GROUPS.some(({ suite }) => suite === target)) return (file) => groupOf(file).suite === target;
  if (target.startsWith('*')) return (file) => file.endsWith(target.slice(1));
  const path = sourceOf(target);
  if (PACKAGE.test(path))
    return (file) => file.startsWith(`${path}/`) && PORTABLE.includes(groupOf(file).suite);
  return (file) => file === path || file.startsWith(`${path}/`);
}

/** @param {string} file */
export function groupOf(file) {
  return /** @type {import('./suites.mjs').Group} */ (GROUPS.find(({ files }) => files.test(file)));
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
