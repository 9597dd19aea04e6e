import type { NodeId } from '@coterie/sdk';

/** The first id of replicas that have no vote, because the cluster has its size. It is far from those of any size. */
export const FIRST_SPARE = 1001;

/** A replica's claim to a node id. */
export interface Claim {
  readonly id: NodeId;
  /** Rises with each holder of the id. */
  readonly term: number;
  /** The time of day of the claim. Within a term, the earlier claim wins. */
  readonly since: number;
  /** The process, by a random name. */
  readonly replica: string;
  readonly address: string;
  /** The holder has given the id back. */
  readonly released: boolean;
}

/** A replica that is asked to stop `waits` for its turn, `leaves` its ring, and says `gone` in its last report. */
export const PHASES = ['stays', 'waits', 'leaves', 'gone'] as const;
export type Phase = (typeof PHASES)[number];

/** What a replica tells the others, again and again. */
export interface Report {
  readonly replica: string;
  readonly address: string;
  /** The best claim to each id that it knows of. */
  readonly claims: readonly Claim[];
  /** The members of its ring if that has quorum, and otherwise none. */
  readonly quorate: readonly NodeId[];
  /**
   * A report counts even without this and the following fields. Otherwise a replica that is too old for the ring would
   * go unnoticed, and another would take its id.
   */
  readonly phase?: Phase;
  /** The voter that may leave next, or 0 if none wants to. */
  readonly turn?: NodeId;
  /** The sender's `discover.size`, which a rollout may change. */
  readonly size?: number;
}
