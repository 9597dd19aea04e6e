/** A node's id: a non-zero u32. */
export type NodeId = number;

/** The largest number of members of a ring (corosync: PROCESSOR_COUNT_MAX). */
export const MAX_NODES = 384;

/**
 * Identifies a ring: its representative, which is the lowest node id, and a sequence number that only grows (a safe
 * integer).
 */
export interface RingId {
  readonly representative: NodeId;
  readonly sequence: number;
}

/** A regular configuration: the ring that was installed and its members, ascending. */
export interface View {
  readonly ring: RingId;
  readonly members: readonly NodeId[];
}

/** A regular configuration, and what has changed. A node that restarted in between is in both lists. */
export interface ViewChange extends View {
  /** The members that do not come from this node's previous ring. */
  readonly joined: readonly NodeId[];
  /** The members of the previous ring that did not move to the new one with this node. */
  readonly left: readonly NodeId[];
}

export function sameRing(a: RingId, b: RingId): boolean {
  return a.sequence === b.sequence && a.representative === b.representative;
}

/** `representative.sequence` in hexadecimal, as corosync prints it: `1.2b`. */
export function formatRing(ring: RingId): string {
  return `${ring.representative.toString(16)}.${ring.sequence.toString(16)}`;
}
