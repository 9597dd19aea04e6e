import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

/** The results of test runs, from one mocha process or several. */
export class Verdict {
  passes = 0;
  failures = 0;
  pending = 0;
  /** The failures with their reasons. */
  failed = [];
  /** By test file. */
  durationsMs = {};
  began = performance.now();

  /** @param account the file of scripts/test/reporter.mjs */
  add({ passes = 0, failures = 0, pending = 0, failed = [], durationsMs = {} }) {
    Object.assign(this.durationsMs, durationsMs);
    this.passes += passes;
    this.failures += failures;
    this.pending += pending;
    this.failed.push(...failed);
  }

  /** @param what a failure that is not one of a test */
  fail(what) {
    this.failures++;
    this.failed.push(what);
  }

  /** Updates a file with the last duration of each test file, the slowest first. */
  recordDurations(file) {
    const earlier = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {};
    const sorted = Object.entries({ ...earlier, ...this.durationsMs }).sort(([, a], [, b]) => b - a);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(`${file}.${process.pid}`, `${JSON.stringify(Object.fromEntries(sorted), undefined, 2)}\n`);
    renameSync(`${file}.${process.pid}`, file);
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
