import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

/** @param {string} file @returns {any} undefined if no run has written it */
export function recorded(file) {
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
}

function write(file, value) {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(`${file}.${process.pid}`, `${JSON.stringify(value, undefined, 2)}\n`);
  renameSync(`${file}.${process.pid}`, file);
}

/** The results of test runs, from one mocha process or several. */
export class Verdict {
  passes = 0;
  failures = 0;
  pending = 0;
  /** The failures with their reasons. */
  failed = [];
  failedFiles = [];
  /** By test file. */
  durationsMs = {};
  began = performance.now();

  /** @param account the file of scripts/test/reporter.mjs */
  add({ passes = 0, failures = 0, pending = 0, failed = [], failedFiles = [], durationsMs = {} }) {
    Object.assign(this.durationsMs, durationsMs);
    this.passes += passes;
    this.failures += failures;
    this.pending += pending;
    this.failed.push(...failed);
    this.failedFiles.push(...failedFiles);
  }

  /** @param what a failure that is not one of a test */
  fail(what) {
    this.failures++;
    this.failed.push(what);
  }

  /** Updates the last duration of each test file in seconds, and the list of those whose last run failed. */
  record(durationsFile, failuresFile) {
    const seconds = Object.entries(this.durationsMs).map(([file, ms]) => [file, Math.ceil(ms / 100) / 10]);
    const durations = Object.entries({ ...recorded(durationsFile), ...Object.fromEntries(seconds) });
    write(durationsFile, Object.fromEntries(durations.sort(([a], [b]) => (a < b ? -1 : 1))));
    const notRun = (recorded(failuresFile) ?? []).filter((file) => !(file in this.durationsMs));
    write(failuresFile, [...new Set([...notRun, ...this.failedFiles])]);
  }

  /**
   * Prints all failures again, because they may be far above, and the sums in the last line. Returns whether the run
   * passed.
   */
  tell() {
    const incomplete = process.env.CI === 'true' && this.pending > 0;
    if (this.failed.length > 0) console.log(`\nFailed:\n\n${this.failed.join('\n\n')}\n`);
    if (incomplete) console.log('Skipped tests are failures where CI=true: something they need is missing.');
    console.log(`That took ${((performance.now() - this.began) / 60_000).toFixed(1)} minutes.`);
    console.log(`${this.passes} passed, ${this.failures} failed, ${this.pending} skipped`);
    return this.failures === 0 && !incomplete;
  }
}
