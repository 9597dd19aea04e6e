import type { NodeId } from '../ring.js';
import { token } from './token.js';

/** The votes of the cluster, as this node counts them. */
export interface VoteCount {
  /** The total number of votes that this node expects the cluster to have. */
  readonly expected: number;
  /** The highest number of expected votes among the members. */
  readonly highestExpected: number;
  /** The number of votes that are currently present. */
  readonly total: number;
  /** The number of votes that are needed for quorum. */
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

/**
 * Reports the cluster's votes. A quorum provider that decides by counting votes provides this service with
 * `scope: daemon`.
 */
export interface Votes {
  /**
   * Returns the current vote count. Returns undefined if a different quorum provider is active, or if there is none.
   */
  count(): VoteCount | undefined;
  /** Returns whether this node would keep quorum if these members stopped. Returns true if the provider cannot tell. */
  quorateWithout?(nodes: readonly NodeId[]): boolean;
  /**
   * Returns information about the quorum device, or undefined if none is configured. `timeout` is
   * `quorum.device.timeout` in milliseconds. `contested` is true if the nodes outside the ring would be quorate with
   * the device's votes.
   */
  device?(): { readonly timeout: number; readonly contested: boolean } | undefined;
}
export const Votes = token<Votes>('Votes', '@coterie/engine-quorum');
