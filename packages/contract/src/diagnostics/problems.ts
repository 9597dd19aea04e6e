import { value, type Database } from '../ports/database.js';

/**
 * The prefix of the database keys `runtime.problem.SOURCE.KIND`. Each value consists of the description of a problem, a
 * line break, and the remedy.
 */
export const PROBLEM_KEYS = 'runtime.problem.';
const MAX_CHARS = 1000;

/**
 * A problem that an operator should fix. `what` describes the problem and `hint` gives the remedy, both in full
 * sentences.
 */
export interface Problem {
  readonly what: string;
  readonly hint: string;
}

/**
 * Shows a plugin's problem in `coterie status` on every node, and in the metric `coterie_problem`. To clear the
 * problem, call this function again with `problem` set to undefined. If several nodes report the same text, it is shown
 * once. Each text is truncated to 1,000 characters.
 * @param source the name of the plugin
 * @param kind a name for the problem that consists of a-z, 0-9 and `_`
 */
export function reportProblem(
  database: Database,
  source: string,
  kind: string,
  problem: Problem | undefined,
): void {
  const key = `${PROBLEM_KEYS}${source}.${kind}`;
  if (problem === undefined) return void database.delete(key);
  const line = (text: string): string => text.replaceAll(/[\0\n]/g, ' ').slice(0, MAX_CHARS);
  database.set(key, value.string(`${line(problem.what)}\n${line(problem.hint)}`));
}
