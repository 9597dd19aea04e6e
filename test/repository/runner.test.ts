import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from '@coterie/test-support';

interface Selection {
  readonly path: string;
  readonly titles?: readonly string[];
}

const load = (path: string): Promise<unknown> => import(pathToFileURL(join(ROOT, path)).href);
const { TIERS } = (await load('scripts/test/suites.mjs')) as { TIERS: { all: readonly string[] } };
const { plan, compiledOf, sourceOf } = (await load('scripts/test/plan.mjs')) as {
  plan(targets: readonly string[], fixed?: readonly Selection[]): { suite: string; files: Selection[] }[];
  compiledOf(source: string): string;
  sourceOf(file: string): string;
};
const filesOf = (...targets: string[]): string[] =>
  plan(targets).flatMap(({ files }) => files.map(({ path }) => path));

describe('The test runner', () => {
  it('runs every test file once in test:all', async () => {
    const { lookupFiles } = (await load('node_modules/mocha/lib/cli/lookup-files.js')) as {
      lookupFiles(pattern: string, extensions: readonly string[]): readonly string[];
    };
    const built = ['{packages,examples}/*/dist-test/**/*.test.js', 'test/dist-test/**/*.test.js'];
    assert.deepEqual(
      filesOf(...TIERS.all.filter((name) => !['lint', 'sanitizers', 'infiniband'].includes(name)))
        .map(compiledOf)
        .sort(),
      built.flatMap((pattern) => lookupFiles(pattern, ['js'])).sort(),
    );
  });

  it('has a fixed part of each real-process suite, and the long tests', () => {
    const suites = plan(['fixed']).map(({ suite }) => suite);
    for (const suite of ['long', 'e2e', 'faults', 'interop']) assert.ok(suites.includes(suite), suite);
  });

  it('runs the long tests of a package with it, and not in npm test', () => {
    const isLong = (path: string): boolean => path.endsWith('.long.test.ts');
    assert.ok(filesOf('packages/define').some(isLong));
    assert.deepEqual(filesOf('quick').filter(isLong), []);
  });

  it('refuses an entry that matches no file', () => {
    assert.throws(() => plan(['fixed'], [{ path: 'test/e2e/gone.test.ts' }]), /gone.* matches no test file/);
  });

  it('takes a package for its quick tests, and its test folder for all', () => {
    const quick = filesOf('packages/totem');
    assert.deepEqual(
      filesOf('packages/totem/test').filter((path) => !quick.includes(path)),
      filesOf('packages/totem/test/simulation'),
    );
  });

  describe('with titles', () => {
    let folder: string;
    before(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-runner-'))));
    after(() => rmSync(folder, { recursive: true }));

    function run(titles: readonly string[]) {
      const [file, account] = [join(folder, 'sample.cjs'), join(folder, 'account')];
      writeFileSync(file, "describe('a', () => { it('good', () => {}); it('bad', () => a.b); });");
      const options = [
        '-r',
        './scripts/test/select.mjs',
        '-R',
        './scripts/test/reporter.mjs',
        '-O',
        `account=${account}`,
      ];
      const TEST_SELECTION = JSON.stringify({ files: [{ path: sourceOf(file), titles }] });
      const { status, stdout } = spawnSync(
        process.execPath,
        ['node_modules/mocha/bin/mocha.js', ...options, file],
        {
          cwd: ROOT,
          env: { ...process.env, TEST_SELECTION },
          encoding: 'utf8',
        },
      );
      return { status, stdout, account: readFileSync(account, 'utf8') };
    }

    it('runs only those tests, and reports the file with its duration', () => {
      const { status, stdout, account } = run(['a good']);
      assert.equal(status, 0);
      assert.match(stdout, /^ok +[\d.]+ s .*sample\.cjs \(1 of 1\)$/m);
      assert.match(account, /"durationsMs":\{"[^"]*sample\.cjs":\d+\}/);
    });

    it('fails if one of them matches no test', () => {
      const { status, account } = run(['a good', 'renamed']);
      assert.equal(status, 1);
      assert.match(account, /No test has such a title.*renamed/);
    });
  });
});
