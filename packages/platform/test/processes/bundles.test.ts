import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import Module from 'node:module';
import { dirname, join } from 'node:path';
import { temporaryFolder } from '@coterie/test-support';

const packages = join(import.meta.dirname, '../../..');
const loader = new URL('../../dist/processes/bundles.js', import.meta.url).href;
/** What this Node.js loads where it may choose. */
const BEST = 'registerHooks' in Module ? 'bundle' : 'module';
/** Coverage turns the bundles off. */
const env = { ...process.env, NODE_V8_COVERAGE: '' };

function output(program: string, cwd: string, flags: readonly string[] = [], NODE_OPTIONS = ''): string {
  const args = [...flags, '--input-type=module', '-e', `import { useBundles } from '${loader}'; ${program}`];
  return execFileSync(process.execPath, args, {
    cwd,
    env: { ...env, NODE_OPTIONS },
    encoding: 'utf8',
  }).trim();
}

describe('useBundles', () => {
  const byName = "useBundles(); console.log((await import('@coterie/one')).from)";
  let folder: string;

  function write(path: string, text: string): string {
    const file = join(folder, 'node_modules/@coterie/one', path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
    return file;
  }

  beforeEach(() => {
    folder = temporaryFolder('coterie-bundles-');
    write('package.json', '{ "type": "module", "exports": "./dist/index.js" }');
    write('dist/index.js', "export const from = 'module';");
    write('dist/bundle/index.js', "export { from } from './chunk.js';");
    write('dist/bundle/chunk.js', "export const from = 'bundle';");
    write('dist/bundle/entries.json', '{ "index.js": "index.js" }');
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('gives the same instance by name, by path and to CommonJS', () => {
    write('plugin.cjs', "exports.from = require('@coterie/one').from;");
    const program = `${byName};
      for (const path of ['dist/index.js', 'plugin.cjs'])
        console.log((await import('./node_modules/@coterie/one/' + path)).from);`;
    assert.deepEqual(output(program, folder).split('\n'), [BEST, BEST, BEST]);
  });

  it('ignores a bundle that is older than the modules', () => {
    write('dist/.tsbuildinfo', '');
    utimesSync(join(folder, 'node_modules/@coterie/one/dist/bundle/entries.json'), 1, 1);
    assert.equal(output(byName, folder), 'module');
  });

  it('ignores a bundle that is not complete', () => {
    write('dist/bundle/entries.json', '');
    assert.equal(output(byName, folder), 'module');
  });

  it('leaves the modules to source maps and to preloaded code', () => {
    assert.equal(output(byName, folder, ['--enable-source-maps']), 'module');
    assert.equal(output(byName, folder, [], '--import=node:os'), 'module');
  });
});

describe('The bundles of the packages', function () {
  this.timeout(120_000);
  // For those who have only run tsc.
  before(() => void execFileSync(process.execPath, [join(packages, '../scripts/build/bundles.mjs')]));

  it('export what the modules export, with the same names of classes and functions', () => {
    const entries = readdirSync(packages).flatMap((name) => {
      const list = join(packages, name, 'dist/bundle/entries.json');
      const paths = existsSync(list) ? Object.keys(JSON.parse(readFileSync(list, 'utf8')) as object) : [];
      return paths.filter((path) => path !== 'worker.js').map((path) => `./${name}/dist/${path}`);
    });
    assert.ok(entries.length > 100);
    const program = `for (const entry of ${JSON.stringify(entries)})
      for (const [name, value] of Object.entries(await import(entry)))
        console.log(entry, name, typeof value === 'function' ? value.name : typeof value);`;
    assert.equal(output(`useBundles(); ${program}`, packages), output(program, packages));
  });

  // A module beside its bundle would be a second instance of its classes.
  it('are all that a member, its plugins and the commands load after the first files', () => {
    const member = `import { useBundles } from '${loader}';
      useBundles();
      const [member] = await (await import('@coterie/member')).join.local(1);
      await member.close();`;
    const first =
      /\/(bundles|tiering|heap|threads|user-without-entry|modules\/(record|record-hooks|log|replay))\.js$/;
    for (const args of [
      ['--input-type=module', '-e', member],
      ['core/bin/coteried.js', '-v'],
      ['cli/bin/coterie.js', '--help'],
    ]) {
      const { status, stderr } = spawnSync(process.execPath, args, {
        cwd: packages,
        env: { ...env, NODE_DEBUG: 'esm' },
        encoding: 'utf8',
        maxBuffer: 2 ** 28,
      });
      assert.equal(status, 0);
      const loaded =
        stderr.match(/(?<=Translating StandardModule )\S+\/packages\/[\w-]+\/dist\/\S+\.js/g) ?? [];
      const modules = loaded.filter(
        (url) => !/\/(bundle|create-coterie|testkit)\//.test(url) && !first.test(url),
      );
      assert.ok(loaded.length > 20);
      assert.equal(modules.length === 0, BEST === 'bundle', modules.join('\n'));
    }
  });

  it('name the function and the package in a stack trace', () => {
    const program = `useBundles();
      const { defineEngine } = await import('@coterie/sdk/define');
      try { defineEngine({}); } catch ({ stack }) { console.log(stack); }`;
    const place = BEST === 'bundle' ? 'bundle/' : 'define-engine';
    assert.match(output(program, packages), new RegExp(`at defineEngine \\(.*/define/dist/${place}`));
  });
});
