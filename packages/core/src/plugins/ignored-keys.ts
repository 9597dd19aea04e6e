/* Finds the keys of a package.json that were meant for Coterie, and have no effect. */
import { join, resolve } from 'node:path';
import { didYouMean } from '@coterie/config';
import { isChoice, isObject, shown } from '@coterie/contract/internal';
import { manifestSchema } from '@coterie/contract/manifest';
import { duplicateKeys } from './duplicate-keys.js';
import { type PackageJson, readPackageJson } from './installed.js';
import { objectOrEmpty } from './json.js';
import type { PackageFiles } from './plugin-package.js';

const PROJECT_KEYS = ['replace', 'providers', 'plugins', 'from', 'project'];
const ALL_KEYS = [...PROJECT_KEYS, ...Object.keys(manifestSchema.properties)];

/** Yields a sentence for each such key of a daemon's project. */
export function* ignoredKeys(project: string, files: PackageFiles): Generator<string> {
  const json = readPackageJson(project, files);
  if (json === undefined) return;
  for (const path of duplicateKeys(files.readFile(join(project, 'package.json')) ?? ''))
    if (['coterie', 'dependencies'].includes(path[0]!) && !isComment(path.at(-1)!))
      yield `${shown(path.join('.'))} occurs twice, and only the last one counts.`;
  yield* misspeltCoterie(json);
  for (const [key, value] of Object.entries(json)) {
    if (key === 'coterie' || key === 'dependencies') {
      if (!isObject(value)) yield `"${key}" must be an object.`;
    } else if (/^(coterie\.)?(replace|providers)$/.test(key) && isChoice(value))
      yield `"${key}" is ignored: it belongs into the object "coterie".`;
    // Package managers have many keys like devDependencies.
    else if (/^d/i.test(key) && !/^dev/i.test(key) && didYouMean(key, ['dependencies']) !== '')
      yield `${shown(key)} is ignored. Did you mean "dependencies"?`;
  }
  if (isObject(json.coterie)) yield* ignoredSettings(json.coterie, project, files);
}

/** Yields a sentence for each key that resembles `coterie` both in its name and in its content. */
export function* misspeltCoterie(json: PackageJson): Generator<string> {
  for (const [key, value] of Object.entries(json)) {
    if (key === 'coterie' || isComment(key) || didYouMean(key, ['coterie']) === '') continue;
    if (['manifest', ...PROJECT_KEYS].some((known) => known in objectOrEmpty(value)))
      yield `${shown(key)} is ignored. Did you mean "coterie"?`;
  }
}

function* ignoredSettings(
  settings: Readonly<Record<string, unknown>>,
  project: string,
  files: PackageFiles,
): Generator<string> {
  // The project may be a plugin too.
  const known = 'manifest' in settings ? ALL_KEYS : PROJECT_KEYS;
  for (const key of Object.keys(settings)) {
    if (known.includes(key) || isComment(key)) continue;
    const hint = didYouMean(key, known) || ` Known are ${known.join(', ')}.`;
    yield `the unknown key ${shown(key)} below "coterie" is ignored.${hint}`;
  }
  const { plugins = [], project: added } = settings;
  const isList = Array.isArray(plugins) && plugins.every((name) => typeof name === 'string');
  if (!isList && plugins !== 'dependencies')
    yield 'coterie.plugins is ignored: it must be "dependencies", or a list of names of packages.';
  for (const key of ['from', 'project'])
    if (key in settings && typeof settings[key] !== 'string')
      yield `coterie.${key} is ignored: it must be the path of a folder.`;
  const file = typeof added === 'string' && files.realpath(resolve(project, added, 'package.json'));
  if (file && files.readFile(file) === undefined) yield `coterie.project is ignored: ${file} cannot be read.`;
}

/** The conventions for comments in JSON: `//`, `_comment`, `$comment`. */
function isComment(key: string): boolean {
  return /^[/_$#]/.test(key);
}
