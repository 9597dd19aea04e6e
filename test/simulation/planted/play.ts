import { builtFrom } from '../known-bugs/built.js';
import type { Schedules } from './bug.js';

/** A program for `withPlanted`: runs a script, and returns its violations. */
export default async function play([schedules, script]: readonly [string, string]): Promise<
  readonly string[]
> {
  const { scripts } = (await import(builtFrom(schedules).href)) as Schedules;
  if (scripts[script] === undefined) throw new Error(`${schedules} has no script ${script}`);
  return scripts[script]();
}
