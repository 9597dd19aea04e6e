import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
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
      assert.deepEqual(first, ['test/e2e/why.test.ts', 'test/e2e/released-tests/engines.test.ts']);
      assert.match(second![0]!, /^packages\/engine-sam\/test\//);
    }
  });

  it("counts a test's helpers, and the previous release's tests of a package", () => {
    const paths = ['test/e2e/shop-deployment.ts', 'packages/http/src/index.ts'];
    const { changed, related } = concernedTests(ROOT, slow, [paths]);
    assert.ok(changed.includes('test/e2e/shop-deployment.test.ts'));
    assert.ok(related.includes('test/e2e/released-tests/http.test.ts'));
  });

  it('has time for the latest package, although all tests have changed before', () => {
    const [, second] = plan([[KEEPER], slow.filter((file) => minutesOf([file]) < 6)]);
    assert.match(second![0]!, /^packages\/engine-sam\//);
  });

  it('follows from the seed if nothing has changed', () => {
    assert.deepEqual(plan([], 1), plan([], 1));
    assert.notDeepEqual(plan([], 1), plan([], 2));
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
