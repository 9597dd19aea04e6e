import type { NodeId } from '@coterie/sdk';

/**
 * A part of the cluster that has tried to become the primary one, and may have succeeded. Later sessions have higher
 * ids.
 */
export interface Session {
  readonly id: number;
  readonly members: readonly NodeId[];
}

/** The sessions that a node knows. The members of a new ring exchange them. */
export interface YkdState {
  /** The highest session in which the node has taken part. */
  readonly id: number;
  readonly lastPrimary: Session;
  /** Later sessions that may or may not have been formed. This node does not know. */
  readonly ambiguous: readonly Session[];
}

/**
 * Returns the session with which the members of a ring may try to become the primary component, if they may. They need
 * a majority of the last primary component, and of each later session that may have been formed without their knowledge
 * (Yeger-Lotem, Keidar, Dolev, "Dynamic Voting for Consistent Primary Components", 1997; corosync's vsf_ykd.c).
 */
export function nextSession(states: readonly YkdState[], members: readonly NodeId[]): Session | undefined {
  const lastPrimary = states
    .map((state) => state.lastPrimary)
    .reduce((latest, session) => (session.id > latest.id ? session : latest));
  const later = states.flatMap(({ ambiguous }) => ambiguous).filter(({ id }) => id > lastPrimary.id);
  if (![lastPrimary, ...later].every((session) => holds(members, session))) return undefined;
  return { id: Math.max(...states.map(({ id }) => id)) + 1, members };
}

/**
 * Returns whether these members could become primary, before it is known which of this node's sessions was formed last.
 */
export function mayBePrimary({ lastPrimary, ambiguous }: YkdState, members: readonly NodeId[]): boolean {
  return [lastPrimary, ...ambiguous].some((session) => holds(members, session));
}

/**
 * Whether these members have more than half of the session, or half of it with its lowest node. In corosync any half is
 * enough, so both halves of an even split become primary.
 */
function holds(members: readonly NodeId[], session: Session): boolean {
  const here = session.members.filter((nodeId) => members.includes(nodeId)).length;
  if (2 * here !== session.members.length) return 2 * here > session.members.length;
  return members.includes(Math.min(...session.members));
}
