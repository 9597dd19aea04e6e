import { readFileSync } from 'node:fs';
import { attempt } from '../diagnostics/attempt.js';

/**
 * Returns the fields of `/proc/TASK/stat` from the third one on, so the state comes first. See proc(5). The list is
 * empty if the file cannot be read.
 * @param task a process id, `self` or `self/task/THREAD`
 */
export function procStat(task: number | string): string[] {
  const stat = attempt(() => readFileSync(`/proc/${task}/stat`, 'latin1'));
  // The second field is the name in parentheses, which may contain any character.
  return stat?.slice(stat.lastIndexOf(')') + 2).split(' ') ?? [];
}
