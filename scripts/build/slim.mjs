/** Removes from the packages inside `coterie` what no program, compiler or licence needs. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

const IN_PACKAGE = /^(.*node_modules\/((?:@[^/]+\/)?[^/]+))\/(.+)$/;
const LICENCE = /(^|\/)(licen[cs]e|copying|(copyright)?notice|authors)[^/]*$/i;
const FOR_DEVELOPERS =
  /\.(map|md)$|(?<!\.d)\.[cm]?ts$|^(tests?|bench|benchmarks?|examples?|\.github)\/|^\.[^/]+$/;
/** Builds for browsers and bundlers, which Node.js does not load, and for systems on which Coterie does not run. */
const UNUSED = {
  '@opentelemetry/api': /^build\/es/,
  '@sqlite.org/sqlite-wasm': /^(?!(package\.json|node\.mjs|.*\/sqlite3(-node\.mjs|\.wasm))$)/,
  'classic-level': /^prebuilds\/(win32|android)-/,
  tsyringe: /^dist\/esm/,
  yaml: /^browser\//,
  bintrees: /^dist\//,
  'csv-parse': /^dist\//,
};
/** The libraries that our exported types import. */
const TYPED = ['@oclif/core', 'ajv', 'ansis', 'cli-spinners', 'fast-uri', 'reflect-metadata', 'tsyringe'];
/** The compiler's modules that browsers load. */
const FOR_PAGES = /\/(cli\/dist\/page|http\/dist\/client)\//;
/** No package exports its commands, so no compiler reads their declarations. */
const COMMAND_TYPES = /^dist\/(cli\/)?commands\/.*\.d\.ts$/;
const RELATIVE_MODULE = /(?<=["'])\.\.?\/[\w./-]+\.js(?=["'])/g;

/** @param {string} folder that has the `node_modules`. In a clone, our packages are symlinks there, and so are the examples */
export function slim(folder) {
  // Scripts import this module before they install the libraries.
  const { globSync } = createRequire(import.meta.url)('tinyglobby');
  const paths = new Set([
    ...globSync('node_modules/**', { cwd: folder, dot: true, followSymbolicLinks: false }),
    ...globSync('node_modules/@coterie/*/{package.json,bin/*,dist/**}', { cwd: folder }),
  ]);
  const singleModules = new Set();
  const loaded = new Set();
  const matches = [...paths].map((each) => IN_PACKAGE.exec(each)).filter((match) => match !== null);
  for (const [path, home, name, inner] of matches) {
    const file = join(folder, path);
    if (!/^(@coterie\/|create-coterie$)/.test(name)) {
      if (!isNeededOfLibrary(name, inner)) rmSync(file, { force: true });
    } else if (inner === 'package.json') writeFileSync(file, shippedManifest(readFileSync(file, 'utf8')));
    else if (COMMAND_TYPES.test(inner)) rmSync(file);
    else if (inner.endsWith('.js') && existsSync(join(folder, home, 'dist/bundle')))
      (/^dist\/(?!bundle\/)/.test(inner) && !FOR_PAGES.test(path) ? singleModules : loaded).add(file);
  }
  // The bundles replace the single modules, except those that are named by a path.
  for (const file of loaded)
    for (const [path] of readFileSync(file, 'utf8').matchAll(RELATIVE_MODULE)) {
      const target = join(dirname(file), path);
      if (singleModules.delete(target)) loaded.add(target);
    }
  for (const file of singleModules) rmSync(file);
}

/** With `"module": "commonjs"`, TypeScript ignores `exports`. So `typesVersions` repeats their types. */
function shippedManifest(text) {
  const json = JSON.parse(text.replaceAll(/^ *"coterie-modules": .*\n/gm, ''));
  const paths = Object.entries(json.exports ?? {}).flatMap(([entry, target]) => {
    const file = target.types ?? target.default ?? target;
    const types = typeof file === 'string' ? file.replace(/\.js$/, '.d.ts') : '';
    return types.endsWith('.d.ts') ? [[entry === '.' ? 'index' : entry.slice(2), [types]]] : [];
  });
  return `${JSON.stringify({ ...json, typesVersions: { '*': Object.fromEntries(paths) } }, undefined, 2)}\n`;
}

function isNeededOfLibrary(name, path) {
  if (LICENCE.test(path)) return true;
  if (FOR_DEVELOPERS.test(path) || UNUSED[name]?.test(path)) return false;
  return TYPED.includes(name) || !/\.d\.[cm]?ts$/.test(path);
}
