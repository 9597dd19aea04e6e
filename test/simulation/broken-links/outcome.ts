import { join } from 'node:path';
import type { NodeId } from '@coterie/sdk';
import { ROOT } from '@coterie/test-support';
import { votersAmong, type Topology } from './topology.js';
import { Trial, type Onset } from './trial.js';

/** Token timeouts per run. They include the two shortest backoffs, so a longer run is more available. */
export const DURATION = 30;
/** The ring is judged by this many token timeouts at the end. */
const FINAL = 8;

/** For each series, the best `downtime/rank` that was measured for 0.1.3 and 0.1.4 in each topology. */
export const PINS = join(ROOT, 'test/simulation/broken-links/releases.json');

/** Up to four nodes, the non-voters have any ids. Of five they have the highest, as among members. */
export const SERIES: readonly (readonly [roles: string, onset: Onset])[] = [
  ...[2, 3, 4].flatMap(allRoles).map((roles) => [roles, 'running'] as const),
  ...['vvv', 'vvn', 'vvvv', 'vvvn'].map((roles) => [roles, 'start'] as const),
  ...['vvvvv', 'vvvvn', 'vvvnn', 'vvnnn', 'vnnnn'].map((roles) => [roles, 'running'] as const),
];

function allRoles(length: number): string[] {
  return Array.from({ length: 2 ** length - 1 }, (_, mask) =>
    Array.from({ length }, (_unused, i) => (mask & (1 << i) ? 'n' : 'v')).join(''),
  );
}

export interface Outcome {
  /** The number of token timeouts with a write. */
  readonly writing: number;
  readonly downtime: number;
  /** The {@link rankOf} the nodes that write in the end. */
  readonly rank: number;
}

/** More voters are better, and then more nodes: 24 stands for four nodes, two of which vote. */
export function rankOf(topology: Topology, ring: readonly NodeId[]): number {
  return 10 * votersAmong(topology, ring) + ring.length;
}

export function outcomeOf(topology: Topology, onset: Onset, seed: number): Outcome {
  const trial = new Trial(topology, onset, seed);
  const writers = Array.from({ length: DURATION }, () => trial.write());
  return {
    writing: writers.filter((ids) => ids.length > 0).length,
    downtime: trial.downtime,
    rank: Math.max(...writers.slice(-FINAL).map((ids) => rankOf(topology, ids))),
  };
}
