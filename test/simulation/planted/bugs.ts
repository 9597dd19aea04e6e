import { areas } from './areas.js';
import type { PlantedBug } from './bug.js';
import { knownBugs } from './bugs/known.js';

/** All that can be planted. A bug with a row is among the known ones, even if an area has a script for it. */
export const bugs: readonly PlantedBug[] = [
  ...knownBugs,
  ...Object.values(areas).flatMap((area) => area.bugs.filter(({ row }) => row === undefined)),
];

export function findBug(name: string): PlantedBug {
  const bug = bugs.find((each) => each.name === name);
  if (bug === undefined) throw new Error(`there is no planted bug ${name}`);
  return bug;
}
