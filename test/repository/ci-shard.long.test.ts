import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT, temporaryFolder, until } from '@coterie/test-support';

type Files = readonly string[];
const load = (path: string): Promise<unknown> => import(pathToFileURL(join(ROOT, 'scripts', path)).href);
const { filesOf } = (await load('test/plan.mjs')) as { filesOf(targets: Files): Files };
const { concernedTests, recentChanges } = (await load('test/changes.mjs')) as {
  recentChanges(root: string): Files[];
  concernedTests(root: string, files: Files, changes: Files[]): { changed: Files; related: Files };
};
const { minutesOf, rounds, shuffled } = (await load('test/schedule.mjs')) as {
  minutesOf(files: Files): number;
  rounds(tests: Record<'changed' | 'related' | 'all', Files>, minutesLeft: () => number): Iterable<Files>;
  shuffled(files: Files, seed: number): Files;
};
const { TESTS_OF_PACKAGE } = (await load('test/suites.mjs')) as { TESTS_OF_PACKAGE: Record<string, Files> };
const { stateOf } = (await load('test/deadline.mjs')) as {
  stateOf(file: string, silentMs: number, leftMs: number): string;
};
interface Account {
  readonly passes: number;
  readonly failed: Files;
}
const { Verdict } = (await load('test/verdict.mjs')) as { Verdict: new () => Account };
const { mocha } = (await load('test/run-tests.mjs')) as {
  mocha(job: object, title: undefined, how: object, verdict: Account): Promise<void>;
};
const { runProgram } = (await load('run/run-program.mjs')) as {
  runProgram(command: readonly string[], how: { signal: AbortSignal }): Promise<number>;
};

describe("CI's shard", () => {
  const KEEPER = 'packages/engine-sam/native/keeper.c';
  const slow = filesOf(['slow']);
  let folder: string;
  beforeEach(() => void (folder = temporaryFolder('coterie-shard-')));
  afterEach(() => rmSync(folder, { recursive: true }));

  /** The rounds of nine minutes, if each takes as long as planned. */
  function plan(changes: Files[], seed = 1): Files[] {
    const all = shuffled(slow, seed);
    let left = 9;
    const planned = Array.from(
      rounds({ ...concernedTests(ROOT, all, changes), all }, () => left),
      (round) => {
        left -= minutesOf(round);
        return round;
      },
    );
    assert.ok(left >= 0 && left < 1, `${left} minutes are left`);
    assert.equal(new Set(planned.flat()).size, planned.flat().length);
    return planned;
  }

  it('finds the changes since the last release without tags or a remote, the latest first', () => {
    const git = (...args: string[]): unknown =>
      execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@localhost', ...args], {
        cwd: folder,
      });
    const commit = (path: string, text = ''): void => {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), text);
      git('add', '-A');
      git('commit', '-qm', path);
    };
    git('init', '-q');
    commit('package.json', '  "version": "1"\n');
    assert.deepEqual(recentChanges(folder), [['package.json']]);
    commit('released');
    commit('package.json', '  "version": "2"\n');
    assert.deepEqual(recentChanges(folder), [['package.json'], ['released']]);
    commit('src/first');
    commit('src/second');
    writeFileSync(join(folder, 'new'), '');
    assert.deepEqual(recentChanges(folder), [['new'], ['src/second'], ['src/first']]);
  });

  it('runs changed tests, and then those of changed packages, whatever the seed', () => {
    for (const seed of [1, 2, 3]) {
      const [first, second] = plan([[KEEPER], ['test/e2e/why.test.ts']], seed);
      assert.deepEqual(first, ['test/e2e/why.test.ts']);
      assert.match(second![0]!, /^packages\/engine-sam\/test\//);
    }
  });

  it("counts a test's helpers", () => {
    const paths = ['test/e2e/shop-deployment.ts'];
    const { changed } = concernedTests(ROOT, slow, [paths]);
    assert.ok(changed.includes('test/e2e/shop-deployment.test.ts'));
  });

  it('runs the fault scenarios of a changed package, whatever the seed', () => {
    for (const seed of [1, 2, 3])
      for (const [source, test] of [
        ['packages/totem/src/ring/failure/quarantine.ts', 'test/faults/sick-node.test.ts'],
        ['packages/engine-locks/src/device-delay.ts', 'test/faults/singleton-qdevice.test.ts'],
      ] as const)
        assert.ok(
          plan([[source]], seed)
            .flat()
            .includes(test),
          `${test} with seed ${seed}`,
        );
    const { related } = concernedTests(ROOT, slow, [['packages/metrics/src/index.ts', 'README.md']]);
    assert.ok(!related.includes('test/faults/sick-node.test.ts'));
  });

  it('lists tests for each package, and only such as exist', () => {
    assert.deepEqual(Object.keys(TESTS_OF_PACKAGE).sort(), readdirSync(join(ROOT, 'packages')).sort());
    for (const start of Object.values(TESTS_OF_PACKAGE).flat())
      assert.ok(
        slow.some((file) => file.startsWith(start)),
        start,
      );
  });

  it('has time for the latest package, although all tests have changed before', () => {
    const [, second] = plan([[KEEPER], slow.filter((file) => minutesOf([file]) < 6)]);
    assert.match(second![0]!, /^packages\/engine-sam\//);
  });

  it('follows from the seed if nothing has changed', () => {
    assert.deepEqual(plan([], 1), plan([], 1));
    assert.notDeepEqual(plan([], 1), plan([], 2));
  });

  it('takes no file for hung that has begun late, or is merely long or new', () => {
    const MINUTE = 60_000;
    for (const file of [...slow, 'test/e2e/new.test.ts']) {
      assert.equal(stateOf(file, MINUTE, 0), 'late', file);
      assert.notEqual(stateOf(file, Math.max(4, 2 * minutesOf([file])) * MINUTE, 0), 'hangs', file);
      assert.equal(stateOf(file, 60 * MINUTE, 1), 'continues', file);
    }
    assert.equal(stateOf('test/e2e/new.test.ts', 3 * MINUTE, 0), 'continues');
    assert.equal(stateOf('test/e2e/new.test.ts', 5 * MINUTE, -2 * MINUTE), 'hangs');
    assert.equal(stateOf('test/e2e/new.test.ts', 5 * MINUTE - 1, -3 * MINUTE), 'late');
  });

  describe('with a test that does not end', () => {
    /** @param silentMs how long that test has run at the deadline */
    async function run(silentMs: number): Promise<Account> {
      // The runner takes only paths below `test` for tests.
      const tests = join(ROOT, 'test/dist-test', relative('/', folder).replaceAll('/', '-'));
      const started = join(folder, 'started');
      mkdirSync(tests);
      writeFileSync(join(tests, 'first.js'), "describe('first', () => it('passes', () => {}));");
      writeFileSync(
        join(tests, 'second.js'),
        `import { writeFileSync } from 'node:fs';
        describe('second', () => it('loops', () => { writeFileSync('${started}', ''); for (;;); }));`,
      );
      const files = ['first', 'second'].map(
        (name) => `test/${relative(join(ROOT, 'test/dist-test'), tests)}/${name}.ts`,
      );
      let polls = 0;
      const msLeft = (): number => (existsSync(started) && ++polls > 2 ? 0 : silentMs);
      const verdict = new Verdict();
      const how = { node: process.execPath, env: { ...process.env, TEST_CGROUP: undefined }, msLeft };
      await mocha({ suite: 'e2e', files }, undefined, how, verdict).finally(() =>
        rmSync(tests, { recursive: true }),
      );
      assert.equal(verdict.passes, 1);
      return verdict;
    }

    it('fails, and names its file', async () => {
      assert.match((await run(400_000)).failed.join(), /^\S+second.ts .* 400 s .* it hangs.$/);
    });

    it('passes if that test has only just begun', async () => {
      assert.deepEqual((await run(30_000)).failed, []);
    });
  });

  it('ends a process at the deadline, even if it ignores SIGTERM', async () => {
    const deadline = new AbortController();
    const started = join(folder, 'started');
    const ended = runProgram(['sh', '-c', 'trap "" TERM; touch "$0"; sleep 100', started], deadline);
    await until(() => existsSync(started), 'the start', 60_000);
    deadline.abort();
    assert.equal(await ended, 1);
  });
});
