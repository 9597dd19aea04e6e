/** Ends the processes of CI at its deadline, and tells a test that hangs from one that has begun too late. */
import { groupOf } from './plan.mjs';
import { costOf } from './schedule.mjs';
import { CI_MINUTES } from './suites.mjs';

/** Records are too low for a file that has shared its setup, such as the build of a release, and new files have none. */
const MIN_HANG_MS = 300_000;
const POLL_INTERVAL_MS = 500;
/** The time for starting npm, for ending the last processes and for the summary. */
const MARGIN_MS = 20_000;

/** @typedef {{ msLeft: () => number, overtimeMs: number }} Deadline `msLeft` is negative after the deadline. */

/**
 * @param {NodeJS.ProcessEnv} env `CI_MINUTES` replaces the limit, and `.ci/run` sets `CI_INSTALL_SECONDS`
 * @param {() => number} elapsedMs the time since the start of this process
 * @returns {{ minutes: number, fixed: Deadline, shard: Deadline }} the fixed part may use all the time
 */
export function deadlinesOf(env, elapsedMs) {
  const minutes = Number(env.CI_MINUTES || CI_MINUTES.total);
  if (!(minutes > 0 && minutes < Infinity))
    throw new Error(`CI_MINUTES must be a number of minutes, such as 30, and not "${env.CI_MINUTES}".`);
  const limitMs = 60_000 * minutes - 1000 * Number(env.CI_INSTALL_SECONDS ?? 0) - MARGIN_MS;
  const deadline = (overtimeMs) => ({ msLeft: () => limitMs - overtimeMs - elapsedMs(), overtimeMs });
  return { minutes, fixed: deadline(0), shard: deadline(60_000 * CI_MINUTES.overtime) };
}

/** @param {string} file @returns {number} the time without a result after which a test of this file hangs */
export function hangMsOf(file) {
  // A simulation gets only a part of a core beside other tests.
  const slowness = groupOf(file).suite === 'simulation' ? 2 : 1;
  return slowness * Math.max(MIN_HANG_MS, 2000 * costOf(file).seconds + 120_000);
}

/**
 * After the deadline, a process continues only if the overtime suffices to show that it hangs.
 *
 * @param {string} file the one that runs
 * @param {number} silentMs the time since its last result
 * @param {number} leftMs the time until the deadline, negative after it
 * @param {number} overtimeMs
 * @returns {'continues' | 'late' | 'hangs'}
 */
export function stateOf(file, silentMs, leftMs, overtimeMs) {
  if (leftMs > 0) return 'continues';
  if (silentMs >= hangMsOf(file)) return 'hangs';
  return silentMs + overtimeMs + leftMs >= hangMsOf(file) ? 'continues' : 'late';
}

/** Watches one mocha process. */
export class DeadlineWatch {
  #controller = new AbortController();
  #timer;
  /** Aborts when the process has to end. */
  signal = this.#controller.signal;
  /** @type {{ file: string, seconds: number, hangs: boolean } | undefined} What ran at that time, and for how long. */
  interrupted;

  /**
   * @param {() => { file: string, results: number }} progress
   * @param {Deadline} deadline
   */
  constructor(progress, { msLeft, overtimeMs }) {
    let [last, leftAtLast] = [progress(), msLeft()];
    this.#timer = setInterval(() => {
      const [now, left] = [progress(), msLeft()];
      if (now.file !== last.file || now.results !== last.results) [last, leftAtLast] = [now, left];
      const state = stateOf(now.file, leftAtLast - left, left, overtimeMs);
      if (state === 'continues') return;
      const seconds = Math.round((leftAtLast - left) / 1000);
      this.interrupted = { file: now.file, seconds, hangs: state === 'hangs' };
      this.stop();
      this.#controller.abort();
    }, POLL_INTERVAL_MS);
  }

  stop() {
    clearInterval(this.#timer);
  }
}
