/** The id of a node, which is a non-zero unsigned 32-bit integer. */
export type NodeId = number;

/** The largest number of members of a ring (corosync: PROCESSOR_COUNT_MAX). */
export const MAX_NODES = 384;

/**
 * Identifies a ring by its representative, which is the member with the lowest node id, and by a sequence number. The
 * sequence number is a safe integer that only ever increases.
 */
export interface RingId {
  readonly representative: NodeId;
  readonly sequence: number;
}

/** An installed ring and the ids of its members, in ascending order. Totem calls this a regular configuration. */
export interface View {
  readonly ring: RingId;
  readonly members: readonly NodeId[];
}

/**
 * A new view, and how it differs from the previous view. A node that has restarted between the two views appears in
 * both `joined` and `left`.
 */
export interface ViewChange extends View {
  /** The members that do not come from this node's previous ring. */
  readonly joined: readonly NodeId[];
  /** The members of the previous ring that did not move to the new one with this node. */
  readonly left: readonly NodeId[];
}

/** Returns whether two ring ids identify the same ring. */
export function sameRing(a: RingId, b: RingId): boolean {
  return a.sequence === b.sequence && a.representative === b.representative;
}

/** Formats a ring id as corosync does: `representative.sequence` in hexadecimal, such as `1.2b`. */
export function formatRing(ring: RingId): string {
  return `${ring.representative.toString(16)}.${ring.sequence.toString(16)}`;
}
