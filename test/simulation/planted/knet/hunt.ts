/**
 * `node test/dist-test/simulation/planted/knet/hunt.js [BUG...]`: looks with random schedules for the bugs that are planted in transport knet, and
 * writes down which seed found each, from seed 1 on.
 */
import { knetBugs } from './bugs.js';
import { readFound, writeFound } from './found.js';
import { search } from './search.js';

const MOST_SEEDS = 300;

const names = process.argv.slice(2);
for (const bug of knetBugs) {
  if (names.length > 0 && !names.includes(bug.name)) continue;
  const found = await search(bug, 1, MOST_SEEDS);
  const { [bug.name]: _, ...others } = readFound();
  const all = found === undefined ? others : { ...others, [bug.name]: found };
  // In the order of the bugs; those that are no more are forgotten.
  writeFound(Object.fromEntries(knetBugs.flatMap(({ name }) => (all[name] ? [[name, all[name]]] : []))));
  console.log(
    `${bug.name}: ${found ? `seed ${found.seed}, ${found.property} (${found.message})` : 'SURVIVES'}`,
  );
}
