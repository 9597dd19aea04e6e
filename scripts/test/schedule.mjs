/** Divides test files by their recorded durations: into processes, into shards, and into what fits a budget. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { groupOf } from './plan.mjs';
import { PORTABLE } from './suites.mjs';

/** @typedef {{ suite: string, alone?: boolean, files: string[], seconds: number }} Job One process. */

const SECONDS = JSON.parse(readFileSync(new URL('durations.json', import.meta.url), 'utf8'));
/** For a file without a record. */
const TYPICAL_SECONDS = { quick: 0.5, long: 8 };
const secondsOf = (file) => SECONDS[file] ?? TYPICAL_SECONDS[groupOf(file).suite] ?? 60;

/** @param {readonly string[]} files @returns {Job[]} the longest first, so that all end at about the same time */
export function jobsOf(files) {
  const jobs = new Map();
  for (const file of files.toSorted()) {
    const group = groupOf(file);
    const key = group.apart ? file : group;
    if (!jobs.has(key)) jobs.set(key, { ...group, files: [], seconds: 0 });
    jobs.get(key).files.push(file);
    jobs.get(key).seconds += secondsOf(file);
  }
  return [...jobs.values()].sort((a, b) => b.seconds - a.seconds);
}

/** @param {readonly string[]} files @returns {number} an estimate for two cores */
export function minutesOf(files) {
  const jobs = jobsOf(files);
  const twoAtATime = (some) =>
    Math.max(some[0]?.seconds ?? 0, some.reduce((sum, { seconds }) => sum + seconds, 0) / 2);
  const stages = [
    jobs.filter(({ suite }) => PORTABLE.includes(suite)),
    ...jobs.filter(({ alone }) => alone).map((job) => [job]),
    jobs.filter(({ suite, alone }) => !alone && !PORTABLE.includes(suite)),
  ];
  return stages.reduce((sum, stage) => sum + twoAtATime(stage), 0) / 60;
}

/**
 * @param {readonly string[]} files @param {number} minutes @param {number} seed
 * @returns {string[]} as many of the files as fit, in an order that follows from the seed
 */
export function fill(files, minutes, seed) {
  const rank = (file) => createHash('sha256').update(`${seed} ${file}`).digest().readUInt32BE();
  const chosen = [];
  for (const file of files.toSorted((a, b) => rank(a) - rank(b)))
    if (minutesOf([...chosen, file]) <= minutes) chosen.push(file);
  return chosen;
}

/** @param {readonly string[]} files @param {string} which `I/N` @returns {string[]} one of N parts that take about as long */
export function shard(files, which) {
  const [index, count] = /^(\d+)\/(\d{1,3})$/.exec(which)?.slice(1).map(Number) ?? [];
  if (!(index >= 1 && index <= count)) throw new Error(`--shard takes I/N, such as 1/3, and not "${which}".`);
  const costOf = (file) => secondsOf(file) * (groupOf(file).alone ? 2 : 1);
  const costs = Array(count).fill(0);
  return files
    .toSorted((a, b) => costOf(b) - costOf(a))
    .filter((file) => {
      const lightest = costs.indexOf(Math.min(...costs));
      costs[lightest] += costOf(file);
      return lightest === index - 1;
    });
}
