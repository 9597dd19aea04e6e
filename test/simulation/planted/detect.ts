import { builtFrom } from '../known-bugs/built.js';
import type { Schedules } from './bug.js';

/** A program for `withPlanted`: returns the seeds whose random schedules fail. */
export default async function detect([module, from, count]: readonly [string, number, number]): Promise<
  number[]
> {
  const schedules = (await import(builtFrom(module).href)) as Schedules;
  const failed: number[] = [];
  for (let seed = from; seed < from + count; seed++) {
    const violations = await schedules.random(seed).catch((error: unknown) => [error]);
    if (violations.length > 0) failed.push(seed);
  }
  return failed;
}
