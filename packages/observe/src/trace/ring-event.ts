import type { NodeId, RingId } from '@coterie/contract';

/**
 * Time and place of an event. The time is in milliseconds, of the machine (CLOCK_MONOTONIC) or of a simulation.
 * `node` 0 is the network. `life` counts the runs of a node: it is a process id, or in simulations and merged traces
 * a number from 1.
 */
export interface Origin {
  readonly at: number;
  readonly node: NodeId;
  readonly life: number;
}

/** An event of a ring, as its node sees it. `content` is a hash of the packet. */
export type RingHappening =
  /** `wall`: the time in milliseconds since the Unix epoch. */
  | { readonly kind: 'start'; readonly wall?: number }
  | { readonly kind: 'fail'; readonly how: string }
  | { readonly kind: 'state'; readonly state: string; readonly cause: string }
  | { readonly kind: 'transitional' | 'regular'; readonly ring: RingId; readonly members: readonly NodeId[] }
  | { readonly kind: 'originate'; readonly ring: RingId; readonly seq: number; readonly content: number }
  | {
      readonly kind: 'deliver';
      readonly ring: RingId;
      readonly seq: number;
      readonly from: NodeId;
      readonly content: number;
    }
  /** The node knows that every member has all packets up to this one. */
  | { readonly kind: 'stable'; readonly ring: RingId; readonly seq: number }
  | { readonly kind: 'synchronised' };

export type RingEvent = Origin & RingHappening;
