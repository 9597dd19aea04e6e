/**
 * Writes the validators of this project's schemas as code, so that a daemon need not load ajv. Run it after the
 * packages have been built. Each package that validates gets its own `dist/validators.cjs`. The schemas of plugins'
 * settings go to the package that reads the configuration, because a configuration is checked without running a
 * plugin's code.
 */
import { readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { root } from './ready.mjs';

const packages = readdirSync(join(root, 'packages')).map((name) => join(root, 'packages', name));
const sources = packages.flatMap((folder) =>
  ['dist/.tsbuildinfo', 'config.schema.json', 'package.json'].map((file) => join(folder, file)),
);
const changed = [import.meta.filename, join(root, 'node_modules/.package-lock.json'), ...sources].map(timeOf);
/** It is written last. */
const ofContract = join(root, 'packages/contract/dist/validators.cjs');

if (timeOf(ofContract) < Math.max(...changed)) {
  rmSync(ofContract, { force: true });
  for (const folder of packages) rmSync(join(folder, 'dist/validators.cjs'), { force: true });
  await useSchemas();
  const { [ofContract]: last, ...others } = await compile();
  for (const [file, code] of [...Object.entries(others), [ofContract, last]]) {
    writeFileSync(`${file}.${process.pid}`, code);
    renameSync(`${file}.${process.pid}`, file);
  }
}

function timeOf(file) {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

/** Makes the packages ask for the validators of manifests, settings and messages. */
async function useSchemas() {
  const { compileSchema, coreSchemas } = await import('@coterie/config');
  const { readPlugins } = await import('@coterie/core');
  for (const schema of coreSchemas.values()) compileSchema(schema);
  for (const { manifest, entry } of readPlugins({ project: root }).found)
    if (manifest.kind === 'engine') await import(pathToFileURL(entry).href);
}

/** The code of each file. */
async function compile() {
  const { _ } = await import('ajv/dist/2020.js');
  const { default: standaloneCode } = (await import('ajv/dist/standalone/index.js')).default;
  const { createAjv, notPrecompiled } = await import('@coterie/contract/internal');
  const files = {};
  for (const [key, { file, schema, options }] of notPrecompiled) {
    const ajv = createAjv({ ...options, validateSchema: false, code: { source: true, formats: _`formats` } });
    const code = standaloneCode(ajv, ajv.compile(schema));
    files[fileURLToPath(file)] ??= '';
    files[fileURLToPath(file)] +=
      `exports[${JSON.stringify(key)}] = (formats) => {\nconst module = {};\n${code}\nreturn module.exports;\n};\n`;
  }
  return files;
}
