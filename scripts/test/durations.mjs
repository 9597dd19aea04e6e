/** Reads and writes durations.json, which holds the duration and the last pass of each test file. */
import { join } from 'node:path';
import { recorded, write } from './verdict.mjs';

/** @typedef {Record<string, [seconds: number, cpuSeconds?: number | null, lastPass?: string]>} Durations */
/** @typedef {import('./verdict.mjs').Verdict} Verdict */

export const RECORD = join(import.meta.dirname, 'durations.json');
/** @type {Durations} */
export const DURATIONS = recorded(RECORD);

/** The time of a shorter file depends too much on what its process has already loaded. */
const MIN_COMPARED_CPU_SECONDS = 2;
/** With fewer files, a change of the tests could pass for the speed of the machine. */
const MIN_COMPARED_FILES = 10;

/** @param {Verdict} verdict @param {string} file */
function hasPassed({ durationsMs, failedFiles, skippedFiles }, file) {
  return file in durationsMs && !failedFiles.includes(file) && !skippedFiles.includes(file);
}

/**
 * @param {Verdict} verdict
 * @param {Durations} durations
 * @returns {number | undefined} the median ratio of the measured to the recorded CPU time, if the run had enough files
 */
export function slownessOf(verdict, durations) {
  const ratios = Object.entries(verdict.durationsMs)
    .flatMap(([file, [, cpuMs]]) => {
      const cpuSeconds = durations[file]?.[1] ?? 0;
      if (!hasPassed(verdict, file) || !cpuMs || cpuSeconds < MIN_COMPARED_CPU_SECONDS) return [];
      return cpuMs / 1000 / cpuSeconds;
    })
    .sort((a, b) => a - b);
  return ratios.length >= MIN_COMPARED_FILES ? ratios[ratios.length >> 1] : undefined;
}

/**
 * Updates the files that have passed. A file that has failed loses its last pass, so that CI runs it first.
 *
 * @param {string} recordFile
 * @param {Verdict} verdict
 * @param {{ files: readonly string[], slowness: number, now: Date }} how `files` are all that exist. CPU times are
 * divided by `slowness`, so that their sum, which has a cap, does not depend on who has recorded them.
 */
export function recordRun(recordFile, verdict, { files, slowness, now }) {
  /** @type {Durations} */
  const earlier = recorded(recordFile) ?? {};
  const secondsOf = (ms) => Math.ceil(ms / 100) / 10;
  const entryOf = (file) => {
    if (!hasPassed(verdict, file))
      return verdict.failedFiles.includes(file) ? earlier[file]?.slice(0, 2) : earlier[file];
    const [clockMs, cpuMs] = verdict.durationsMs[file];
    const cpuSeconds = typeof cpuMs === 'number' ? secondsOf(cpuMs / slowness) : (earlier[file]?.[1] ?? null);
    return [secondsOf(clockMs), cpuSeconds, `${now.toISOString().slice(0, 16)}Z`];
  };
  const lines = files.toSorted().flatMap((file) => {
    const values = entryOf(file)?.map((value) => JSON.stringify(value));
    return values === undefined ? [] : `  "${file}": [${values.join(', ')}]`;
  });
  write(recordFile, `{\n${lines.join(',\n')}\n}`);
}
