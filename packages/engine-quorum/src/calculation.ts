import type { NodeId } from '@coterie/sdk';
import type { TieBreaker } from './rules.js';
import { NodeFlag, type NodeTable } from './nodes.js';

/** The result of counting the votes that are present. */
export interface Tally {
  /** The votes of the members, and of the quorum device if it casts its vote. */
  readonly totalVotes: number;
  /** The highest number of expected votes among the ring members. */
  readonly highestExpected: number;
  /** The number of members, plus one if the quorum device casts its vote. */
  readonly voters: number;
}

/**
 * Counts the votes of the ring members.
 * @param deviceVotes the votes of the quorum device, or undefined if the device does not cast them
 */
export function tally({ members }: NodeTable, deviceVotes: number | undefined): Tally {
  return {
    totalVotes: members.reduce((sum, { votes }) => sum + votes, deviceVotes ?? 0),
    highestExpected: Math.max(0, ...members.map(({ expectedVotes }) => expectedVotes)),
    voters: members.length + (deviceVotes === undefined ? 0 : 1),
  };
}

/**
 * Returns the number of votes needed for a majority: more than half of the expected votes, and also more than half of
 * the votes that are present (the rule of OpenVMS clusters). corosync stores the result in 8 bits, so its quorum wraps
 * around modulo 256 when 510 or more votes are expected. Coterie does not copy that behaviour.
 */
export function majority(expectedVotes: number, totalVotes: number): number {
  return Math.floor((Math.max(expectedVotes, totalVotes) + 2) / 2);
}

/** Returns whether this partition contains the tie-breaker, which is the node that decides an even split. */
export function hasTieBreaker(
  breaker: TieBreaker,
  nodes: NodeTable,
  extremes: { readonly lowest: NodeId | undefined; readonly highest: NodeId | undefined },
  members: readonly NodeId[],
  previousMembers: readonly NodeId[],
): boolean {
  if (breaker === 'none') return false;
  if (breaker === 'lowest') return nodes.isMember(extremes.lowest);
  if (breaker === 'highest') return nodes.isMember(extremes.highest);
  // The first node in the list that is still alive decides. If a node earlier in the list than this partition's first
  // was in the previous ring, it may be alive in the other partition, so this partition must not win.
  const position = breaker.findIndex((nodeId) => members.includes(nodeId));
  if (position < 0) return false;
  return !breaker.slice(0, position).some((nodeId) => previousMembers.includes(nodeId));
}

/** Returns whether some ring member has a quorum device that casts its vote and has enabled master_wins. */
export function hasWinningDevice(nodes: NodeTable): boolean {
  const wanted = NodeFlag.deviceMasterWins | NodeFlag.deviceCastsVote;
  return nodes.members.some(({ flags }) => (flags & wanted) === wanted);
}
