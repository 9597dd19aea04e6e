import type { PlantedBug } from './bug.js';
import { cutOffBugs } from './bugs/cut-off.js';
import { knownBugs } from './bugs/known.js';
import { stabilityBugs } from './bugs/stability.js';

/**
 * All that can be planted: bugs that corosync had, and those of safe delivery and leases, which it lacks. For other bugs of our own
 * ordinary tests are enough.
 */
export const bugs: readonly PlantedBug[] = [...knownBugs, ...stabilityBugs, ...cutOffBugs];

export function findBug(name: string): PlantedBug {
  const bug = bugs.find((each) => each.name === name);
  if (bug === undefined) throw new Error(`there is no planted bug ${name}`);
  return bug;
}
