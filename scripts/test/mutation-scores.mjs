/** Compares the scores of mutation testing with those in mutation-scores.json, and records them there. */
import { join } from 'node:path';
import { recorded, write } from './verdict.mjs';

export const SCORES = join(import.meta.dirname, 'mutation-scores.json');
/** The score that an entry needs while it has no recorded one. */
const DEFAULT_SCORE = 90;

/**
 * @param {{ files: Record<string, { mutants: { status: string }[] }> }} report Stryker's report in JSON
 * @returns {number | undefined} the percentage of the mutants that the tests have detected, if there are any mutants
 */
export function scoreOf({ files }) {
  const mutants = Object.values(files).flatMap((file) => file.mutants);
  const count = (...statuses) => mutants.filter(({ status }) => statuses.includes(status)).length;
  const [detected, missed] = [count('Killed', 'Timeout'), count('Survived', 'NoCoverage')];
  return detected + missed > 0 ? Math.floor((1000 * detected) / (detected + missed)) / 10 : undefined;
}

/**
 * Compares whole percents, because the number of mutants that time out varies a little between runs.
 *
 * @param {string} source @param {number | undefined} score @param {Record<string, number>} scores the recorded ones
 * @returns {string | undefined} why the entry fails
 */
export function complaintOf(source, score, scores) {
  const earlier = scores[source];
  if (score === undefined) return `${source} could not be scored.`;
  if (earlier === undefined)
    return score < DEFAULT_SCORE
      ? `${source} scores ${score} %, and needs ${DEFAULT_SCORE} % because it has no recorded score.`
      : undefined;
  return Math.round(score) < Math.round(earlier)
    ? `${source} has fallen from ${earlier} % to ${score} %.`
    : undefined;
}

/** @param {string} file @param {string} source @param {number} score @param {readonly string[]} sources all listed ones */
export function recordScore(file, source, score, sources) {
  const scores = { ...recorded(file), [source]: score };
  const entries = sources.toSorted().flatMap((each) => (each in scores ? [[each, scores[each]]] : []));
  write(file, JSON.stringify(Object.fromEntries(entries), null, 2));
}
