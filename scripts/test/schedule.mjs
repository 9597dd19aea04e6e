/** Divides test files by their recorded durations: into processes, and into shards. */
import { DURATIONS } from './durations.mjs';
import { groupOf } from './plan.mjs';
import { PORTABLE } from './suites.mjs';

/**
 * @typedef {object} Job One process.
 * @property {string} suite
 * @property {string[]} files
 * @property {number} seconds on the clock
 * @property {number} cpuSeconds with all descendants
 * @property {number} load the cores that it keeps busy on average
 * @property {boolean} [alone]
 * @property {boolean} [background] a simulation does not depend on real time, so it takes what the others leave of the CPUs
 */

/** For a file without a record. */
const TYPICAL_SECONDS = { quick: 0.5, long: 8 };
const TYPICAL_LOAD = 0.5;
/** The cores of a machine with two that a run keeps busy. */
const BUSY_CORES = 1.8;
/** Simulations share a process up to this CPU time, because a new one takes seconds to load and to warm up. */
const BATCH_SECONDS = 150;

/** @param {string} file @returns {{ seconds: number, cpuSeconds: number }} */
export function costOf(file) {
  const { suite } = groupOf(file);
  const computes = suite === 'simulation' || PORTABLE.includes(suite);
  const seconds = DURATIONS[file]?.[0] ?? TYPICAL_SECONDS[suite] ?? 90;
  const cpuSeconds = DURATIONS[file]?.[1] ?? seconds * (computes ? 1 : TYPICAL_LOAD);
  // The clock of a simulation has also counted its wait for the CPU.
  return { seconds: suite === 'simulation' ? Math.min(seconds, cpuSeconds) : seconds, cpuSeconds };
}

/** @param {readonly string[]} files @returns {Job[]} in the order of their first files */
export function jobsOf(files, batchSeconds = BATCH_SECONDS) {
  const jobs = new Map();
  let batch = 0;
  for (const file of files) {
    const [group, { seconds, cpuSeconds }] = [groupOf(file), costOf(file)];
    const background = group.suite === 'simulation';
    if (background && jobs.get(batch)?.cpuSeconds + cpuSeconds > batchSeconds) batch++;
    const key = background ? batch : PORTABLE.includes(group.suite) || group.together ? group : file;
    if (!jobs.has(key)) jobs.set(key, { ...group, background, files: [], seconds: 0, cpuSeconds: 0 });
    const job = jobs.get(key);
    job.files.push(file);
    job.seconds += seconds;
    job.cpuSeconds += cpuSeconds;
    // The pool measures what a job takes beyond one core.
    job.load = Math.min(1, job.cpuSeconds / job.seconds || 1);
  }
  return [...jobs.values()];
}

/**
 * The portable jobs run first, and the background runs during the last two stages. Each stage begins with its longest job,
 * so that all end at about the same time.
 *
 * @param {readonly string[]} files
 */
export function stagesOf(files) {
  const jobs = jobsOf(files.toSorted()).sort((a, b) => b.seconds - a.seconds);
  const slow = jobs.filter(({ suite }) => !PORTABLE.includes(suite));
  return {
    portable: jobs.filter(({ suite }) => PORTABLE.includes(suite)),
    background: slow.filter(({ background }) => background),
    alone: slow.filter(({ alone }) => alone),
    shared: slow.filter(({ alone, background }) => !alone && !background),
  };
}

/** @param {readonly string[]} files @returns {number} an estimate for two cores */
export function minutesOf(files) {
  const { portable, background, alone, shared } = stagesOf(files);
  const sum = (jobs, what) => jobs.reduce((total, job) => total + job[what], 0);
  const together = (jobs) =>
    Math.max(sum(jobs, 'cpuSeconds') / BUSY_CORES, ...jobs.map(({ seconds }) => seconds));
  const foreground = sum(alone, 'seconds') + together(shared);
  return (together(portable) + Math.max(foreground, together([...alone, ...shared, ...background]))) / 60;
}

/** @param {readonly string[]} files @param {string} which `I/N` @returns {string[]} one of N parts that take about as long */
export function shard(files, which) {
  const [index, count] = /^(\d+)\/(\d{1,3})$/.exec(which)?.slice(1).map(Number) ?? [];
  if (!(index >= 1 && index <= count)) throw new Error(`--shard takes I/N, such as 1/3, and not "${which}".`);
  const weightOf = (file) =>
    groupOf(file).alone ? BUSY_CORES * costOf(file).seconds : costOf(file).cpuSeconds;
  const costs = Array(count).fill(0);
  return files
    .toSorted((a, b) => weightOf(b) - weightOf(a))
    .filter((file) => {
      const lightest = costs.indexOf(Math.min(...costs));
      costs[lightest] += weightOf(file);
      return lightest === index - 1;
    });
}
