import type { NodeId } from '../ring.js';
import { token } from './token.js';

/** The votes of the cluster, as this node counts them. */
export interface VoteCount {
  /** All votes that this node expects. */
  readonly expected: number;
  /** The maximum number of votes that a member expects. */
  readonly highestExpected: number;
  /** The votes that are present. */
  readonly total: number;
  /** The votes that are needed for quorum. */
  readonly needed: number;
  /** The votes of each member, in the order of the node ids. */
  readonly members: ReadonlyMap<NodeId, number>;
  /** The votes of the quorum device. Undefined if there is none. */
  readonly device: number | undefined;
  /**
   * Whether quorum is a plain majority of the listed nodes, without weights, tie-breakers, devices or other such rules.
   */
  readonly byMajority?: boolean;
}

/** A plugin that decides about quorum by votes provides this (`scope: daemon`). */
export interface Votes {
  /** Returns the current votes, or undefined if another provider, or none, decides about quorum. */
  count(): VoteCount | undefined;
  /** Returns whether this node would keep quorum if these members stopped, and true if the provider cannot tell. */
  quorateWithout?(nodes: readonly NodeId[]): boolean;
  /**
   * Returns `quorum.device.timeout` in milliseconds, and whether the nodes outside the ring would be quorate with the
   * device's votes. Undefined if no quorum device is configured.
   */
  device?(): { readonly timeout: number; readonly contested: boolean } | undefined;
}
export const Votes = token<Votes>('Votes', '@coterie/engine-quorum');
