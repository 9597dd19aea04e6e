import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from '@coterie/test-support';

const load = (path: string): Promise<unknown> => import(pathToFileURL(join(ROOT, path)).href);
const { CI_MINUTES, SCRIPTS } = (await load('scripts/test/suites.mjs')) as {
  CI_MINUTES: Record<'total' | 'overtime' | 'changes', number>;
  SCRIPTS: readonly string[];
};
const plan = (await load('scripts/test/plan.mjs')) as {
  filesOf(targets: readonly string[]): string[];
  compiledOf(source: string): string;
};
const { jobsOf, minutesOf, shard } = (await load('scripts/test/schedule.mjs')) as {
  jobsOf(files: readonly string[]): { suite: string; files: string[] }[];
  minutesOf(files: readonly string[]): number;
  shard(files: readonly string[], which: string): string[];
};
const { Verdict, recorded } = (await load('scripts/test/verdict.mjs')) as {
  Verdict: new () => {
    add(account: unknown): void;
    recordFailures(file: string): void;
  };
  recorded(file: string): unknown;
};
const filesOf = (...targets: string[]): string[] => plan.filesOf(targets);

describe('The test runner', () => {
  it('runs every test file once in test:all', async () => {
    const { lookupFiles } = (await load('node_modules/mocha/lib/cli/lookup-files.js')) as {
      lookupFiles(pattern: string, extensions: readonly string[]): readonly string[];
    };
    const built = ['{packages,examples}/*/dist-test/**/*.test.js', 'test/dist-test/**/*.test.js'];
    assert.deepEqual(
      jobsOf(filesOf('all'))
        .flatMap(({ files }) => files)
        .filter((file) => !SCRIPTS.includes(file))
        .map(plan.compiledOf)
        .sort(),
      built.flatMap((pattern) => lookupFiles(pattern, ['js'])).sort(),
    );
  });

  it('always runs a part of each suite in CI, and leaves time for any other file', () => {
    const suites = jobsOf(filesOf('ci')).map(({ suite }) => suite);
    for (const suite of ['lint', 'quick', 'long', 'simulation', 'e2e', 'faults', 'interop'])
      assert.ok(suites.includes(suite), suite);
    // The quick tests run on two versions of Node.js.
    const fixed = minutesOf(filesOf('ci')) + minutesOf(filesOf('quick'));
    const left = CI_MINUTES.total - CI_MINUTES.overtime - CI_MINUTES.changes - fixed;
    const tooLong = filesOf('slow').filter((file) => minutesOf([file]) > left);
    assert.deepEqual(tooLong, [], `split what takes over ${left.toFixed(1)} minutes: ${tooLong.join(' ')}`);
  });

  it('lets simulations share processes, of which there are enough for several cores', () => {
    const files = filesOf('simulation');
    const { length } = jobsOf(files);
    assert.ok(length >= 4 && length < files.length / 3, `${length} processes`);
  });

  it('puts each file into one shard, and balances the shards', () => {
    const all = filesOf('all');
    const shards = ['1/3', '2/3', '3/3'].map((which) => shard(all, which));
    assert.deepEqual(shards.flat().sort(), all.toSorted());
    for (const files of shards) assert.ok(minutesOf(files) < 0.4 * minutesOf(all));
    for (const which of ['0/3', '4/3', '1', 'a/b'])
      assert.throws(() => shard(all, which), /--shard takes I\/N/);
  });

  it('runs the long tests of a package with it, and not in npm test', () => {
    const isLong = (path: string): boolean => path.endsWith('.long.test.ts');
    assert.ok(filesOf('packages/define').some(isLong));
    assert.deepEqual(filesOf('quick').filter(isLong), []);
  });

  it('refuses an entry that matches no file', () => {
    assert.throws(() => filesOf('test/e2e/gone.test.ts'), /gone.* matches no test file/);
  });

  it('takes a package for its quick tests, and its test folder for all', () => {
    const quick = filesOf('packages/totem');
    assert.deepEqual(
      filesOf('packages/totem/test').filter((path) => !quick.includes(path)),
      filesOf('packages/totem/test/simulation'),
    );
  });

  describe('with a title', () => {
    let folder: string;
    before(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-runner-'))));
    after(() => rmSync(folder, { recursive: true }));

    function run(title: string) {
      const [file, account] = [join(folder, 'sample.cjs'), join(folder, 'account')];
      writeFileSync(
        file,
        "describe('a', () => { it('good', () => {}); it('bad', () => a.b); it('later'); });",
      );
      const options = [
        '-r',
        './scripts/test/select.mjs',
        '-R',
        './scripts/test/reporter.mjs',
        '-O',
        `account=${account}`,
      ];
      const { status, stdout } = spawnSync(
        process.execPath,
        ['node_modules/mocha/bin/mocha.js', ...options, file],
        {
          cwd: ROOT,
          env: { ...process.env, TEST_TITLE: title },
          encoding: 'utf8',
        },
      );
      return { status, stdout, account: readFileSync(account, 'utf8') };
    }

    it('runs only those tests, and reports the file with its duration', () => {
      const { status, stdout, account } = run('a good');
      assert.equal(status, 0);
      assert.match(stdout, /^ok +[\d.]+ s .*sample\.cjs \(1 of 1\)$/m);
      assert.match(account, /"durationsMs":\{"[^"]*sample\.cjs":\[[\d.]+,/);
    });

    it('reports a file with a skipped test', () => {
      assert.match(run('a good').account, /"skippedFiles":\[\]/);
      assert.match(run('a later').account, /"skippedFiles":\["[^"]*sample\.cjs"\]/);
    });

    it('remembers a failed file until it has passed', () => {
      const failuresAfter = (account: string): unknown => {
        const verdict = new Verdict();
        verdict.add(JSON.parse(account));
        verdict.recordFailures(join(folder, 'failures'));
        return recorded(join(folder, 'failures'));
      };
      const { status, account } = run('a bad');
      assert.equal(status, 1);
      assert.match(String(failuresAfter(account)), /^[^,]*sample\.cjs$/);
      assert.match(String(failuresAfter('{"durationsMs":{"other":[1]}}')), /^[^,]*sample\.cjs$/);
      assert.deepEqual(failuresAfter(run('a good').account), []);
    });
  });
});
