import { builtFrom } from '../known-bugs/built.js';
import type { Area, Schedules } from './bug.js';
import { importPlanted } from './graphs.js';

/** A program for `withPlanted`: runs the script of each bug with that bug, and returns the violations of each. */
export default async function play({ schedules, bugs }: Area): Promise<(readonly string[])[]> {
  const found: (readonly string[])[] = [];
  for (const { name, script } of bugs) {
    // If the process fails, its output names the bug.
    console.error(`${script} with ${name}`);
    const { scripts } = (await importPlanted(builtFrom(schedules).href, name)) as Schedules;
    found.push(await scripts[script]!());
  }
  return found;
}
