import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT, temporaryFolder } from '@coterie/test-support';

type Files = readonly string[];
const script = (name: string): Promise<unknown> =>
  import(pathToFileURL(join(ROOT, 'scripts/test', name)).href);
const { recordRun, slownessOf } = (await script('durations.mjs')) as {
  recordRun: (file: string, verdict: object, how: { files: Files; slowness: number; now: Date }) => void;
  slownessOf: (verdict: object, durations: object) => number | undefined;
};
const { filesOf } = (await script('plan.mjs')) as { filesOf: (targets: Files) => Files };
const { costOf } = (await script('schedule.mjs')) as { costOf: (file: string) => { cpuSeconds: number } };
const { MAX_SLOW_CPU_MINUTES } = (await script('suites.mjs')) as { MAX_SLOW_CPU_MINUTES: number };
const { Verdict } = (await script('verdict.mjs')) as { Verdict: new () => { add(account: object): void } };

function verdictOf(account: object): object {
  const verdict = new Verdict();
  verdict.add(account);
  return verdict;
}

describe('The slow tests', () => {
  it('take no more CPU time than their cap', () => {
    const minutes = filesOf(['slow']).reduce((sum, file) => sum + costOf(file).cpuSeconds, 0) / 60;
    assert.ok(
      minutes <= MAX_SLOW_CPU_MINUTES,
      `They take ${minutes.toFixed(1)} of ${MAX_SLOW_CPU_MINUTES} minutes. Record new files with --record, ` +
        'and shorten or delete other slow tests: see CONTRIBUTING.md.',
    );
  });

  it('count a file without a record too', () => {
    assert.ok(costOf('test/e2e/new.test.ts').cpuSeconds >= 30);
  });
});

describe('The record of the test files', () => {
  const [BEFORE, NOW] = ['2027-01-01T08:00Z', '2027-01-02T09:30Z'];
  let folder: string;
  beforeEach(() => void (folder = temporaryFolder('coterie-durations-')));
  afterEach(() => rmSync(folder, { recursive: true }));

  /** Returns the entry of the file `a` after a run. */
  function entryAfter(
    account: object,
    { files = ['a'], slowness = 1, earlier = { a: [4, 3, BEFORE] } as object } = {},
  ): unknown {
    const file = join(folder, 'durations.json');
    writeFileSync(file, JSON.stringify(earlier));
    recordRun(file, verdictOf(account), { files, slowness, now: new Date(NOW) });
    return JSON.parse(readFileSync(file, 'utf8')).a;
  }
  const durationsMs = { a: [7001, 5000] };

  it('receives the durations and the time of a pass', () => {
    assert.deepEqual(entryAfter({ durationsMs }), [7.1, 5, NOW]);
    assert.deepEqual(entryAfter({ durationsMs }, { earlier: {} }), [7.1, 5, NOW]);
  });

  it('keeps the CPU time if the run could not measure it', () => {
    const account = { durationsMs: { a: [50, null] } };
    assert.deepEqual(entryAfter(account), [0.1, 3, NOW]);
    assert.deepEqual(entryAfter(account, { earlier: {} }), [0.1, null, NOW]);
  });

  it('forgets the pass of a file that has failed, and keeps its durations', () => {
    assert.deepEqual(entryAfter({ durationsMs, failedFiles: ['a'] }), [4, 3]);
  });

  it('keeps the entry of a file that has not run, or has skipped a test', () => {
    assert.deepEqual(entryAfter({}), [4, 3, BEFORE]);
    assert.deepEqual(entryAfter({ durationsMs, skippedFiles: ['a'] }), [4, 3, BEFORE]);
  });

  it('drops a file that no longer exists', () => {
    assert.equal(entryAfter({}, { files: ['b'] }), undefined);
  });

  it('does not grow on a slower machine, but does for a test that has become longer', () => {
    const slownessWith = (count: number): number | undefined => {
      const others = Array.from({ length: count }, (_, i) => `other${i}`);
      const each = (entry: unknown): object => Object.fromEntries(others.map((file) => [file, entry]));
      const verdict = verdictOf({ durationsMs: { ...each([1, 20_000]), a: [1, 600_000], tiny: [1, 1] } });
      return slownessOf(verdict, { ...each([1, 10]), a: [4, 3], tiny: [1, 0.1] });
    };
    assert.equal(slownessWith(8), undefined);
    assert.equal(slownessWith(9), 2);
    assert.deepEqual(entryAfter({ durationsMs: { a: [9000, 6000] } }, { slowness: 2 }), [9, 3, NOW]);
    assert.deepEqual(entryAfter({ durationsMs: { a: [9000, 8000] } }, { slowness: 2 }), [9, 4, NOW]);
  });
});
