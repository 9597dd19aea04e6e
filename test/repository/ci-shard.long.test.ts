import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT, temporaryFolder, until } from '@coterie/test-support';

type Files = readonly string[];
const load = (path: string): Promise<unknown> => import(pathToFileURL(join(ROOT, 'scripts', path)).href);
const { filesOf } = (await load('test/plan.mjs')) as { filesOf(targets: Files): Files };
const { concernedTests, recentChanges } = (await load('test/changes.mjs')) as {
  recentChanges(root: string): Files[];
  concernedTests(root: string, files: Files, changes: Files[]): Files;
};
const { minutesOf } = (await load('test/schedule.mjs')) as { minutesOf(files: Files): number };
const { rotationOf, shardJobs } = (await load('test/ci-shard.mjs')) as {
  rotationOf(files: Files, durations: Durations): Files;
  shardJobs(tests: Record<'changed' | 'rotation', Files>, msLeft: () => number): Iterable<Job>;
};
const { deadlinesOf, stateOf } = (await load('test/deadline.mjs')) as {
  deadlinesOf(env: object, elapsedMs: () => number): Record<'fixed' | 'shard', Deadline>;
  stateOf(file: string, silentMs: number, leftMs: number, overtimeMs: number): string;
};
type Durations = Record<string, [seconds: number, cpuSeconds: number, lastPass?: string]>;
interface Job {
  readonly files: Files;
  readonly seconds: number;
}
interface Deadline {
  readonly msLeft: () => number;
  readonly overtimeMs: number;
}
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

const MINUTE = 60_000;
const OVERTIME = 3 * MINUTE;

describe("CI's shard", () => {
  const KEEPER = 'packages/engine-sam/native/keeper.c';
  const slow = filesOf(['slow']);
  let folder: string;
  beforeEach(() => void (folder = temporaryFolder('coterie-shard-')));
  afterEach(() => rmSync(folder, { recursive: true }));

  /** Runs the jobs one after the other, on a machine that takes `slowness` times their recorded time. */
  function shardOf(changed: Files, rotation: Files, minutes: number, slowness = 1) {
    let elapsed = 0;
    const started = Array.from(
      shardJobs({ changed, rotation }, () => minutes * MINUTE - elapsed),
      ({ files, seconds }) => {
        const minute = elapsed / MINUTE;
        elapsed += 1000 * seconds * slowness;
        return files.map((file) => ({ file, minute }));
      },
    ).flat();
    const files = started.map(({ file }) => file);
    assert.equal(new Set(files).size, files.length);
    return { started, files, minutes: elapsed / MINUTE };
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

  it('takes the tests of the latest change first: changed files, their helpers and their packages', () => {
    const changes = [[KEEPER, 'test/e2e/why.test.ts'], ['test/e2e/shop-deployment.ts'], ['README.md']];
    const ofSam = slow.filter((file) => file.startsWith('packages/engine-sam/'));
    const concerned = concernedTests(ROOT, slow, changes);
    assert.ok(ofSam.length > 0);
    assert.deepEqual(concerned.slice(0, ofSam.length + 1), ['test/e2e/why.test.ts', ...ofSam]);
    assert.ok(concerned.includes('test/e2e/shop-deployment.test.ts'));
    assert.deepEqual(concernedTests(ROOT, slow, [['README.md', 'packages/engine-sam/package.json']]), []);
  });

  it('rotates new files first, then failed ones, and then those that passed longest ago', () => {
    const names = ['new', 'failed', 'old', 'a-tie', 'b-tie', 'latest'].map(
      (name) => `test/e2e/${name}.test.ts`,
    );
    const passes = [
      undefined,
      '2026-12-31T23:59Z',
      '2027-01-01T09:00Z',
      '2027-01-01T09:00Z',
      '2027-01-01T10:00Z',
    ];
    const durations = Object.fromEntries(passes.map((pass, i) => [names[i + 1], [1, 1, pass]]));
    for (const files of [names.toSorted(), names.toReversed()])
      assert.deepEqual(rotationOf(files, durations), names);
  });

  for (const slowness of [1, 2])
    it(`gives the changes ten minutes, and the rest to the rotation, at ${slowness} times the recorded time`, () => {
      const changed = slow.filter((file) => file.startsWith('test/e2e/') && minutesOf([file]) < 1);
      const others = slow.filter((file) => file.startsWith('test/faults/') && minutesOf([file]) < 1);
      const { started, minutes } = shardOf(changed, [...others, ...changed], 15, slowness);
      assert.equal(started[0]!.file, changed[0]);
      const turn = started.find(({ file }) => !changed.includes(file))!;
      assert.equal(turn.file, others[0]);
      assert.ok(
        turn.minute > 9 && turn.minute <= 9 + slowness,
        `the rotation began at minute ${turn.minute}`,
      );
      assert.ok(minutes > 14 && minutes <= 14 + slowness, `${minutes} minutes`);
    });

  it('gives the rotation the time that the changes leave, and starts nothing without time', () => {
    assert.ok(shardOf([], slow, 5).minutes > 4);
    assert.deepEqual(shardOf(slow, slow, 0).files, []);
  });

  it('reaches every file if the runs are recorded, although all tests have changed', () => {
    const durations: Durations = {};
    // Each run has ten minutes for the rotation, and each but the last uses at least half of them.
    const maxRuns = slow.reduce((sum, file) => sum + minutesOf([file]), 0) / 5 + 1;
    for (let run = 1; slow.some((file) => !(file in durations)); run++) {
      assert.ok(run <= maxRuns, `${run} runs`);
      const pass = new Date(run * MINUTE).toISOString();
      for (const file of shardOf(slow, rotationOf(slow, durations), 20).files) durations[file] = [1, 1, pass];
    }
  });

  for (const [limit, minutes] of [
    [undefined, 45],
    ['', 45],
    ['12.5', 12.5],
  ] as const)
    it(`ends within ${minutes} minutes if CI_MINUTES is ${JSON.stringify(limit)}, with the installation and the build`, () => {
      const env = { CI_MINUTES: limit, CI_INSTALL_SECONDS: '120' };
      const { fixed, shard } = deadlinesOf(env, () => 3 * MINUTE);
      assert.equal(shard.overtimeMs, OVERTIME);
      for (const { msLeft, overtimeMs } of [fixed, shard]) {
        const end = 5 + (msLeft() + overtimeMs) / MINUTE;
        assert.ok(end > minutes - 1 && end < minutes, `minute ${end}`);
      }
    });

  it('refuses a limit that is no positive number', () => {
    for (const limit of ['0', '-5', '30m', 'Infinity'])
      assert.throws(() => deadlinesOf({ CI_MINUTES: limit }, () => 0), /CI_MINUTES must be a number/);
  });

  it('takes no file for hung that has begun late, or is merely long or new', () => {
    for (const file of [...slow, 'test/e2e/new.test.ts']) {
      assert.equal(stateOf(file, MINUTE, 0, OVERTIME), 'late', file);
      assert.notEqual(stateOf(file, Math.max(4, 2 * minutesOf([file])) * MINUTE, 0, OVERTIME), 'hangs', file);
      assert.equal(stateOf(file, 60 * MINUTE, 1, OVERTIME), 'continues', file);
    }
    assert.equal(stateOf('test/e2e/new.test.ts', 3 * MINUTE, 0, OVERTIME), 'continues');
    assert.equal(stateOf('test/e2e/new.test.ts', 5 * MINUTE, -2 * MINUTE, OVERTIME), 'hangs');
    assert.equal(stateOf('test/e2e/new.test.ts', 5 * MINUTE - 1, -3 * MINUTE, OVERTIME), 'late');
    assert.equal(stateOf('test/e2e/new.test.ts', 3 * MINUTE, 0, 0), 'late');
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
      const deadline = { msLeft, overtimeMs: OVERTIME };
      const how = { node: process.execPath, env: { ...process.env, TEST_CGROUP: undefined }, deadline };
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
