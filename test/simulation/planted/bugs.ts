import type { PlantedBug } from './bug.js';
import { cutOffBugs } from './bugs/cut-off.js';
import { knownBugs } from './bugs/known.js';
import { replicationBugs } from './bugs/replication.js';
import { serviceBugs } from './bugs/service.js';
import { stabilityBugs } from './bugs/stability.js';

/**
 * All that can be planted: bugs that corosync had, and those of what it lacks: safe delivery, leases, replication and the service layer.
 */
export const bugs: readonly PlantedBug[] = [
  ...knownBugs,
  ...stabilityBugs,
  ...cutOffBugs,
  ...replicationBugs,
  ...serviceBugs,
];

export function findBug(name: string): PlantedBug {
  const bug = bugs.find((each) => each.name === name);
  if (bug === undefined) throw new Error(`there is no planted bug ${name}`);
  return bug;
}
