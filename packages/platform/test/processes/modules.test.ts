import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

const ADDON = new URL(`../../native/prebuilds/linux-${process.arch}/platform.glibc.node`, import.meta.url);
const LOADER = `export async function load(url, context, next) {
  if (!url.endsWith('.txt')) return next(url, context);
  const { source } = await next(url, { format: 'module' });
  return { format: 'module', source: 'export default ' + JSON.stringify(String(source)) };
}`;

/** Each kind of module exports its version. */
function project(version: string): Record<string, string> {
  const [esm, cjs] = [`export default '${version}';`, `exports.version = '${version}';`];
  return {
    'package.json': JSON.stringify({ type: 'module', imports: { '#private': `./${version}.js` } }),
    'engine.js': `import esm from './é.js';
      import mapped from '#private';
      import json from './rates.json' with { type: 'json' };
      import dual from 'dual';
      import linked from 'linked';
      import { version as reexported } from 'legacy';
      import required from './required.cjs';
      const dynamic = (await import('./dynamic.js')).default;
      export const later = async () => (await import('./later.js')).default;
      export default { esm, mapped, json, dual, linked, reexported, dynamic, ...required };`,
    'required.cjs': `module.exports = {
      requiredDual: require('dual').version,
      requiredJson: require('./limits'),
      requiredEsm: require('./outer.js').default,
      cache: require.cache[require.resolve('dual')].exports.version,
      addon: require('./addon.node').lockCode && '${version}',
    };`,
    'hooked.js': `export { default } from './hooks.cjs';`,
    'hooks.cjs': `for (const extension of ['.js', '.json']) {
        const load = require.extensions[extension];
        require.extensions[extension] = (module, path) => {
          load(module, path);
          module.exports = { wrapped: module.exports };
        };
      }
      require.extensions['.txt'] = (module, path) =>
        module._compile('exports.text = "' + require('fs').readFileSync(path) + '"', path);
      module.exports = [require('dual').wrapped.version, require('./limits').wrapped, require('./version.txt').text];`,
    'reloading.js': `import './rates.json' with { type: 'json' }; export { default } from './reloading.cjs';`,
    'reloading.cjs': `const before = require('dual').version;
      const path = require.resolve('legacy/lib');
      require(path);
      require.cache[path] = undefined;
      for (const name of ['./limits', './rates']) delete require.cache[require.resolve(name)];
      const fresh = [require(path).version, require('./limits'), require('./rates')];
      module.exports = [before, fresh.every((version) => version === 'new') ? before : fresh];`,
    'typed.ts': `import { version } from './typed.cts'; export default { esm: '${version}' as string, version };`,
    'typed.cts': `exports.version = ('${version}' as string) === 'old' && require('legacy').version;`,
    'loaded.js': `import text from './version.txt'; import { version } from 'legacy'; export default { text, version };`,
    'version.txt': version,
    'é.js': esm,
    [`${version}.js`]: esm,
    'dynamic.js': esm,
    'later.js': esm,
    'outer.js': `export { default } from './inner.js';`,
    'inner.js': esm,
    'rates.json': `"${version}"`,
    'limits.json': `"${version}"`,
    'node_modules/dual/package.json': JSON.stringify({
      exports: { import: `./${version}.mjs`, require: `./${version}.cjs` },
    }),
    [`node_modules/dual/${version}.mjs`]: esm,
    [`node_modules/dual/${version}.cjs`]: cjs,
    'node_modules/legacy/index.js': `module.exports = require('./lib');`,
    'node_modules/legacy/lib/index.js': cjs,
    [`store/${version}/index.js`]: `module.exports = '${version}';`,
    [`store/${version}/package.json`]: '{}',
  };
}

/** Imports a module, changes the files, and prints what a child process then imports. */
const NODE = `
import { execFileSync, execSync } from 'node:child_process';
import { serialize } from 'node:v8';
import { loadedModules, recordModules, recordingImport } from '${import.meta.resolve('../../dist/modules/record.js')}';
recordModules();
const [file, installation] = process.argv.slice(2);
const url = import.meta.resolve('./old/' + file);
await (await recordingImport([url], () => import(url))).later?.();
execSync(installation);
const { loader, logs } = loadedModules();
const input = serialize({ file, loader, logs: logs.map((log) => Buffer.from(log, 0, log.byteLength)) });
process.stdout.write(execFileSync(process.execPath, [...process.execArgv, 'child.mjs'], { input }));`;
const CHILD = `
import { readFileSync } from 'node:fs';
import { deserialize } from 'node:v8';
const { file, loader, logs } = deserialize(readFileSync(0));
await (await import(loader)).replay(logs, true);
const module = await import('./old/' + file);
console.log(JSON.stringify({ ...module.default, later: await module.later?.() }));`;

for (const [fate, installation] of Object.entries({
  replaced: 'rm -r old; mv new old',
  deleted: 'rm -r old',
  relinked: 'ln -sfn ../../new/store/new old/node_modules/linked',
}))
  describe(`recorded modules whose files were ${fate}`, function () {
    this.timeout(120_000);
    let folder: string;
    const write = (name: string, text: string): void => {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), text);
    };
    const assertOld = (file: string, count: number, ...flags: string[]): void => {
      const args = ['--no-warnings', ...flags, 'node.mjs', file, installation];
      const output = execFileSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });
      assert.deepEqual(Object.values(JSON.parse(output) as object), Array(count).fill('old'), output);
    };

    beforeEach(() => {
      folder = mkdtempSync(join(tmpdir(), 'coterie-modules-'));
      for (const version of ['old', 'new']) {
        for (const [name, text] of Object.entries(project(version))) write(join(version, name), text);
        symlinkSync(`../store/${version}`, join(folder, version, 'node_modules/linked'));
      }
      copyFileSync(ADDON, join(folder, 'old/addon.node'));
      write('new/addon.node', 'another addon');
      write('node.mjs', NODE);
      write('child.mjs', CHILD);
    });
    afterEach(() => rmSync(folder, { recursive: true }));

    it('are replayed: ES modules, CommonJS, JSON, packages and addons', () => assertOld('engine.js', 13));

    it('are replayed as a loader has compiled them', () => {
      write('loader.mjs', LOADER);
      assertOld('loaded.js', 2, '--loader=./loader.mjs', '--enable-source-maps');
    });

    it('pass through the hooks in require.extensions once', () => assertOld('hooked.js', 3));

    if (fate === 'replaced')
      it('come from their files once they have left require.cache', () => assertOld('reloading.js', 2));

    if (Reflect.get(process.features, 'typescript'))
      it('are replayed if they are TypeScript', () => assertOld('typed.ts', 2));
  });
