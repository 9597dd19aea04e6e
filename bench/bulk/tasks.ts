import { descendantsTime } from '../processor-time.js';

export const TASKS = ['import', 'export', 'migration', 'new index', 'clear'] as const;

/** The milliseconds of CPU time for each task. */
export type Times = Record<(typeof TASKS)[number], number>;

/** Returns the CPU time that all servers and commands have used during the task. */
export async function timed(task: () => unknown): Promise<number> {
  const before = descendantsTime();
  await task();
  return descendantsTime() - before;
}
