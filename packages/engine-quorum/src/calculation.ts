import type { NodeId } from '@coterie/sdk';
import type { TieBreaker } from './rules.js';
import { NodeFlag, type NodeTable } from './nodes.js';

/** The sum of the votes that are present. */
export interface Tally {
  /** The votes of the members, and of the quorum device if it casts its vote. */
  readonly totalVotes: number;
  /** The highest number of votes that a member expects. */
  readonly highestExpected: number;
  /** The number of members, plus one if the quorum device casts its vote. */
  readonly voters: number;
}

/** Counts the members' votes. @param deviceVotes the votes of the quorum device; undefined if it does not cast them */
export function tally({ members }: NodeTable, deviceVotes: number | undefined): Tally {
  return {
    totalVotes: members.reduce((sum, { votes }) => sum + votes, deviceVotes ?? 0),
    highestExpected: Math.max(0, ...members.map(({ expectedVotes }) => expectedVotes)),
    voters: members.length + (deviceVotes === undefined ? 0 : 1),
  };
}

/**
 * The votes for a majority: more than half of the expected votes, and more than half of those that are present (the
 * rule of OpenVMS clusters). corosync keeps the result in 8 bits, so with 510 or more expected votes its quorum is
 * modulo 256. Coterie does not copy that.
 */
export function majority(expectedVotes: number, totalVotes: number): number {
  return Math.floor((Math.max(expectedVotes, totalVotes) + 2) / 2);
}

/** Whether the node that decides an even split is on this side. */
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
  // The first listed node decides. If a node that is listed before ours was a member until now, it may be alive on the
  // other side.
  const position = breaker.findIndex((nodeId) => members.includes(nodeId));
  if (position < 0) return false;
  return !breaker.slice(0, position).some((nodeId) => previousMembers.includes(nodeId));
}

/** Returns whether a member's quorum device casts its vote, and reports that its side wins. */
export function hasWinningDevice(nodes: NodeTable): boolean {
  const wanted = NodeFlag.deviceMasterWins | NodeFlag.deviceCastsVote;
  return nodes.members.some(({ flags }) => (flags & wanted) === wanted);
}
