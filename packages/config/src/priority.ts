import type { Interpreted } from './interpret.js';
import type { Problems } from './problems.js';
import { shown } from './text.js';

/** The range of nice values. */
const HIGHEST = -20;
const LOWEST = 19;
/**
 * With it, the token arrives in time beside 200 busy programs for each processor. With the highest priority, the daemon
 * would interrupt its own clients after each request.
 */
const BEFORE_OTHERS = -10;

/** The nice value that the section `system` asks for. Returns undefined if the daemon keeps its own. */
export function niceValue({ value: section, lines }: Interpreted, problems: Problems): number | undefined {
  const { priority } = section;
  const isPriority = typeof priority === 'string' && /^(max|min|[+-]?\d+)$/.test(priority);
  const beforeOthers = section.sched_rr !== 'no';
  if (priority !== undefined && (beforeOthers || !isPriority)) {
    const why = beforeOthers
      ? '"sched_rr" is not "no"'
      : `${shown(`${priority}`)} is not a number, max or min`;
    problems.warning(
      'COTERIE_W_CONFIG_IGNORED',
      lines.get('/priority') ?? 0,
      `"system.priority" has no effect: ${why}.`,
    );
  }
  if (beforeOthers) return BEFORE_OTHERS;
  if (priority === 'max') return HIGHEST;
  if (priority === 'min') return LOWEST;
  return isPriority ? Math.min(LOWEST, Math.max(HIGHEST, Number(priority))) : undefined;
}
