/**
 * Prints the result of each test file as it ends, and writes all to the file of the option `account` for
 * scripts/test/verdict.mjs. It appends each failure and each complete test file to the file of the option `progress`:
 * see test/support/progress.ts.
 */
import { appendFileSync, renameSync, writeFileSync } from 'node:fs';
import Mocha from 'mocha';
import { cpuMsOf } from './cpu-meter.mjs';
import { sourceOf } from './plan.mjs';
import { resultLine } from './verdict.mjs';

/**
 * The lines that are kept from the start and from the end of a reason, because traces are long. A log's cause is at its
 * end.
 */
const HEAD = 20;
const TAIL = 40;

const {
  EVENT_RUN_END,
  EVENT_SUITE_BEGIN,
  EVENT_TEST_END,
  EVENT_TEST_FAIL,
  EVENT_TEST_PASS,
  EVENT_TEST_PENDING,
} = Mocha.Runner.constants;

export default class FileReporter extends Mocha.reporters.Base {
  constructor(runner, options) {
    super(runner, options);
    // Tests may replace console.log and the clock.
    const print = Mocha.reporters.Base.consoleLog;
    const now = performance.now.bind(performance);
    const failed = [];
    const failedFiles = [];
    const skippedFiles = [];
    const durationsMs = {};
    let file;
    /** For scripts/test/deadline.mjs. */
    let running;
    const { TEST_CGROUP } = process.env;
    const { user, system } = process.cpuUsage();
    /** The first file also gets the start of this process, but not what ran in its cgroup before. */
    let before = {
      passes: 0,
      failures: 0,
      pending: 0,
      at: 0,
      cpuMs: (cpuMsOf(TEST_CGROUP) ?? 0) - (user + system) / 1000,
    };

    const { account: accountFile, progress } = options.reporterOptions;
    const save = (path) => {
      const { passes, failures, pending } = this.stats;
      writeFileSync(
        `${path}.new`,
        JSON.stringify({
          passes,
          failures,
          pending,
          failed,
          failedFiles,
          skippedFiles,
          durationsMs,
          running,
        }),
      );
      renameSync(`${path}.new`, path);
    };
    // mocha then skips the remaining tests, and Ctrl-C also ends the daemons of the one that runs.
    let isInterrupted = false;
    if (progress !== undefined) process.once('SIGINT', () => (isInterrupted = true));
    const record = (unit, account) => {
      if (isInterrupted) return;
      if (progress !== undefined) appendFileSync(progress, `${JSON.stringify([unit, account])}\n`);
      // For a process that is ended at the deadline.
      save(`${accountFile}.partial`);
    };

    const advance = () => {
      running = { file, results: this.stats.tests };
      if (file !== undefined) save(`${accountFile}.partial`);
    };

    const turnTo = (next) => {
      if (next === file) return;
      if (file !== undefined) {
        const [passes, failures, pending] = ['passes', 'failures', 'pending'].map(
          (count) => this.stats[count] - before[count],
        );
        const [at, cpuMs] = [now(), cpuMsOf(TEST_CGROUP)];
        durationsMs[file] = [at - before.at, cpuMs === undefined ? undefined : cpuMs - before.cpuMs];
        print(resultLine(file, durationsMs[file], { passes, failures, pending }));
        if (pending > 0) skippedFiles.push(file);
        record(file, { passes, pending, skippedFiles, durationsMs: { [file]: durationsMs[file] } });
        before = { ...this.stats, at, cpuMs: cpuMs ?? 0 };
      }
      file = next;
    };

    runner.on(EVENT_SUITE_BEGIN, (suite) => {
      if (!suite.parent?.root) return;
      turnTo(sourceOf(suite.file));
      advance();
    });
    runner.on(EVENT_TEST_END, advance);
    runner.on(EVENT_TEST_FAIL, (test, error) => {
      const reason = (error.stack ?? String(error)).split('\n');
      const omitted = reason.length - HEAD - TAIL;
      if (omitted > 1) reason.splice(HEAD, omitted, `[${omitted} lines omitted]`);
      failed.push([`${file ?? 'mocha'}: ${titleOf(test)}`, ...reason].join('\n  '));
      print(failed.at(-1));
      if (file !== undefined) failedFiles.push(file);
      record(`${file ?? 'mocha'}: ${titleOf(test)}`, { failures: 1, failed: failed.slice(-1), failedFiles });
    });
    runner.on(EVENT_TEST_PENDING, (test) => print(`skipped: ${titleOf(test)}`));
    runner.on(EVENT_TEST_PASS, (test) => {
      const timeout = test.timeout();
      if (timeout > 0 && test.duration > timeout / 2)
        print(`warning: over half of its timeout of ${timeout} ms: ${titleOf(test)}`);
    });
    runner.once(EVENT_RUN_END, () => {
      turnTo(undefined);
      save(accountFile);
    });
  }
}

function titleOf(test) {
  return test.titlePath().join(' > ');
}
