import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

/** @param {string} file @returns {any} undefined if no run has written it */
export function recorded(file) {
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
}

/** @typedef {[clockMs: number, cpuMs: number | null | undefined]} Duration CPU time needs a cgroup. */

/** @param {string} file @param {Duration} duration @param {Record<'passes' | 'failures' | 'pending', number>} counts */
export function resultLine(file, [clockMs, cpuMs], { passes, failures, pending }) {
  const seconds = (ms) => (ms / 1000).toFixed(1).padStart(6);
  const times = `${seconds(clockMs)} s${typeof cpuMs === 'number' ? ` ${seconds(cpuMs)} s CPU` : ''}`;
  const tests = passes + failures + pending;
  return `${failures > 0 ? 'FAIL' : pending > 0 ? 'skip' : 'ok  '} ${times}  ${file}${tests > 0 ? ` (${passes} of ${tests})` : ''}`;
}

/** Replaces a file in one step. @param {string} file @param {string} text */
export function write(file, text) {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(`${file}.${process.pid}`, `${text}\n`);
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
  /** The files with a skipped test. */
  skippedFiles = [];
  /** @type {Record<string, Duration>} By test file. */
  durationsMs = {};
  began = performance.now();

  /** @param account the file of scripts/test/reporter.mjs */
  add({
    passes = 0,
    failures = 0,
    pending = 0,
    failed = [],
    failedFiles = [],
    skippedFiles = [],
    durationsMs = {},
  }) {
    Object.assign(this.durationsMs, durationsMs);
    this.passes += passes;
    this.failures += failures;
    this.pending += pending;
    this.failed.push(...failed);
    this.failedFiles.push(...failedFiles);
    this.skippedFiles.push(...skippedFiles);
  }

  /** @param what a failure that is not one of a test */
  fail(what) {
    this.failures++;
    this.failed.push(what);
  }

  /** Updates the list of the files whose last run failed. @param {string} failuresFile */
  recordFailures(failuresFile) {
    const notRun = (recorded(failuresFile) ?? []).filter((file) => !(file in this.durationsMs));
    write(failuresFile, JSON.stringify([...new Set([...notRun, ...this.failedFiles])]));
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
