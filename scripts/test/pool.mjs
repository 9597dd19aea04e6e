/** Runs as many jobs at a time as the machine has CPU time for, so that those that wait run beside those that compute. */
import { availableParallelism } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { CpuMeter } from './cpu-meter.mjs';

/** @typedef {import('./schedule.mjs').Job} Job */
/** @typedef {Pick<Job, 'alone' | 'background' | 'load'>} Demand */

/** The share of the cores above which no further job starts. The rest is for the bursts of those that run. */
const FOREGROUND_SHARE = 0.75;
const MAX_JOBS_PER_CORE = 4;
/** The pause after a start, because a job begins by starting its daemons. */
const START_INTERVAL_MS = 1000;

/**
 * @param {Demand} job
 * @param {readonly Demand[]} running
 * @param {number} cores
 * @returns {boolean}
 */
export function admits(job, running, cores) {
  const loadOf = (jobs) => jobs.reduce((sum, { load }) => sum + load, 0);
  const peers = running.filter(({ background }) => !background === !job.background);
  if (peers.length === 0) return true;
  if (job.background) return loadOf(running) < cores;
  if ([job, ...peers].some(({ alone }) => alone)) return false;
  return peers.length < MAX_JOBS_PER_CORE * cores && loadOf(peers) < FOREGROUND_SHARE * cores;
}

export class Pool {
  /** @type {Map<Job, CpuMeter>} */
  #running = new Map();
  /** @type {CpuMeter[]} Those of ended jobs, whose last processes may still be cleaning up. */
  #ended = [];

  /**
   * Starts the jobs in their order, and waits for their end. A job counts with its recorded load, or with its present
   * one if that is higher.
   *
   * @param {Iterable<Job>} jobs
   * @param {(job: Job, cgroup: string | undefined) => Promise<void>} run must not reject
   */
  async run(jobs, run) {
    const ends = new Set();
    const wait = () => Promise.race([delay(START_INTERVAL_MS, undefined, { ref: false }), ...ends]);
    for (const job of jobs) {
      while (!admits(job, this.#demands(), availableParallelism())) await wait();
      const meter = new CpuMeter();
      this.#running.set(job, meter);
      const end = run(job, meter.cgroup).finally(() => {
        ends.delete(end);
        this.#running.delete(job);
        this.#ended = [...this.#ended, meter].filter((each) => !each.remove());
      });
      ends.add(end);
      await wait();
    }
    await Promise.all(ends);
  }

  /** Removes the remaining cgroups, as soon as their processes have ended. */
  async close() {
    for (let i = 0; i < 20 && (this.#ended = this.#ended.filter((each) => !each.remove())).length > 0; i++)
      await delay(100);
  }

  #demands() {
    return Array.from(this.#running, ([job, { load }]) => ({ ...job, load: Math.max(job.load, load) }));
  }
}
