/*
 * The list of all episodes. In each, nodes 1 to 4 begin to form a ring while node 5 is absent, and a fault strikes one
 * of them at a certain step. A random schedule almost never hits the millisecond in which only some nodes have taken a
 * step.
 */
import type { NodeId } from '@coterie/sdk';

/**
 * Why the ring changes: node 5 is cut off; it is killed, so that its LEAVE arrives; node 1 merges from another ring; node 4 starts; or a
 * reload changes the timeouts.
 */
export const CAUSES = ['loss', 'kill', 'merge', 'start', 'reload'] as const;
/**
 * The steps of a ring change: a phase, and how many nodes have reached it. `install` begins the synchronisation, and
 * `synchronised` ends it. A single broadcast brings all other nodes to `gather`, and likewise to `synchronised`.
 */
const STEPS = [
  ...[1, 4].map((count) => `gather ${count}`),
  ...['commit', 'recovery', 'install'].flatMap((phase) => [1, 2, 3, 4].map((count) => `${phase} ${count}`)),
  ...[1, 4].map((count) => `synchronised ${count}`),
];
/** A mute victim cannot send, and a deaf one cannot receive. */
export const FAULTS = ['cut', 'mute', 'deaf', 'crash', 'restart', 'pause'] as const;
export const MEMBERS: readonly NodeId[] = [1, 2, 3, 4];
export const ABSENT = 5;

export interface Episode {
  readonly cause: (typeof CAUSES)[number];
  /** The one of {@link STEPS} at which the fault strikes. */
  readonly step: string;
  readonly victim: NodeId;
  readonly fault: (typeof FAULTS)[number];
  /** Whether node 5 returns at that moment, which begins a membership round long before the lost token would. */
  readonly returns: boolean;
  /** Whether the victim has longer timeouts than the others. */
  readonly unequal: boolean;
}

const DIMENSIONS: { readonly [Name in keyof Episode]: readonly Episode[Name][] } = {
  cause: CAUSES,
  step: STEPS,
  victim: MEMBERS,
  fault: FAULTS,
  returns: [false, true],
  unequal: [false, true],
};

export const EPISODES = Object.entries(DIMENSIONS).reduce<object[]>(
  (partial, [name, values]) => partial.flatMap((each) => values.map((value) => ({ ...each, [name]: value }))),
  [{}],
) as readonly Episode[];
