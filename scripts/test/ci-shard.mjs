/** Orders the slow tests that are not in the fixed part of CI, and selects those for which a run has time. */
import { groupOf } from './plan.mjs';
import { costOf, jobsOf } from './schedule.mjs';
import { CI_MINUTES } from './suites.mjs';

/** A batch of simulations has to fit as a whole, so the batches of the shard are small. */
const BATCH_SECONDS = 40;

/**
 * The files of one run share their last pass. Among these, the short ones come first, so that most files get their turn.
 * Those that run alone stay together, because the machine has to become idle for them.
 *
 * @param {readonly string[]} files
 * @param {import('./durations.mjs').Durations} durations
 * @returns {string[]} the files without a record, then those without a pass, and then the oldest pass first
 */
export function rotationOf(files, durations) {
  const passOf = (file) => (file in durations ? Date.parse(durations[file][2] ?? '') || 0 : -1);
  const isAlone = (file) => Number(groupOf(file).alone ?? false);
  return files
    .toSorted()
    .sort(
      (a, b) => passOf(a) - passOf(b) || isAlone(a) - isAlone(b) || costOf(a).seconds - costOf(b).seconds,
    );
}

/**
 * Yields each job when the one before has started, so the speed of the machine decides only how far a run gets. It passes
 * over a job that is not expected to end in time.
 *
 * @param {Record<'changed' | 'rotation', readonly string[]>} tests each with the most urgent first
 * @param {() => number} msLeft
 * @returns {Generator<import('./schedule.mjs').Job>}
 */
export function* shardJobs({ changed, rotation }, msLeft) {
  const taken = new Set();
  for (const { files, reservedMs } of [
    { files: changed, reservedMs: Math.max(0, msLeft() - 60_000 * CI_MINUTES.changes) },
    { files: rotation, reservedMs: 0 },
  ]) {
    const waiting = files.filter((file) => !taken.has(file));
    for (const job of jobsOf(waiting, BATCH_SECONDS)) {
      if (1000 * job.seconds > msLeft() - reservedMs) continue;
      for (const file of job.files) taken.add(file);
      yield job;
    }
  }
}
