import type { NodeId } from '@coterie/sdk';

/**
 * An attempt by a set of nodes to become the primary component, which is the partition that has quorum. The attempt may
 * or may not have succeeded. Later sessions have higher ids.
 */
export interface Session {
  readonly id: number;
  readonly members: readonly NodeId[];
}

/** The sessions that one node knows of. The members of a new ring send this state to each other. */
export interface YkdState {
  /** The id of the latest session in which the node has taken part. */
  readonly id: number;
  readonly lastPrimary: Session;
  /** The sessions after `lastPrimary` for which this node does not know whether they succeeded. */
  readonly ambiguous: readonly Session[];
}

/**
 * Returns a new session in which the ring members can try to become the primary component, or undefined if they must
 * not try. They need a majority of the last primary component, and a majority of every later session that may have
 * succeeded without their knowledge (Yeger-Lotem, Keidar, Dolev, "Dynamic Voting for Consistent Primary Components",
 * 1997; corosync's vsf_ykd.c).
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
 * Returns whether these nodes have a chance of becoming the primary component. This uses only this node's state, so it
 * works before the nodes have found out which session was the last to succeed.
 */
export function mayBePrimary({ lastPrimary, ambiguous }: YkdState, members: readonly NodeId[]): boolean {
  return [lastPrimary, ...ambiguous].some((session) => holds(members, session));
}

/**
 * Returns whether `members` contains more than half of the session's nodes, or exactly half including the node with the
 * lowest id. corosync accepts any half, so there both halves of an even split become primary.
 */
function holds(members: readonly NodeId[], session: Session): boolean {
  const here = session.members.filter((nodeId) => members.includes(nodeId)).length;
  if (2 * here !== session.members.length) return 2 * here > session.members.length;
  return members.includes(Math.min(...session.members));
}
