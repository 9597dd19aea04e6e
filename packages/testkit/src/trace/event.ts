import type { Origin, RingHappening } from '@coterie/observe';
import type { NodeId, RingId } from '@coterie/sdk';

export type { Origin, RingHappening } from '@coterie/observe';

/** A process of a group, as cpg names it. */
export interface Address {
  readonly nodeId: NodeId;
  readonly pid: number;
}

/** A process that joined or left, with cpg's number of the reason. */
export interface Change extends Address {
  readonly reason: number;
}

/**
 * What a client of a service sends and receives. `pid` is unique in a run; `group` is a process group of cpg. Each
 * sender numbers its messages from 1.
 */
export type ClientHappening =
  | { readonly kind: 'submit'; readonly group: string; readonly pid: number; readonly number: number }
  | {
      readonly kind: 'hear';
      readonly group: string;
      readonly pid: number;
      readonly from: Address;
      readonly number: number;
      /** Whether every member of the ring has the message. Set only with safe delivery. */
      readonly stable?: boolean;
    }
  | {
      readonly kind: 'group';
      readonly group: string;
      readonly pid: number;
      readonly members: readonly Address[];
      readonly joined: readonly Change[];
      readonly left: readonly Change[];
    }
  | {
      readonly kind: 'group-ring';
      readonly group: string;
      readonly pid: number;
      readonly ring: RingId;
      readonly members: readonly NodeId[];
    }
  | { readonly kind: 'gone'; readonly group: string; readonly pid: number }
  | {
      readonly kind: 'quorum';
      readonly quorate: boolean;
      readonly ring: RingId;
      readonly members: readonly NodeId[];
    };

/**
 * What was done to the cluster, in words. `quiet`: no more faults; all nodes must form one ring within `patience`
 * milliseconds.
 */
export type OutsideHappening =
  | { readonly kind: 'fault'; readonly what: string }
  | { readonly kind: 'quiet'; readonly patience: number };

/** The trace of this incarnation ends here, but the node may have done more: it was killed, or is still running. */
export type CutHappening = { readonly kind: 'cut' };

export type Happening = RingHappening | CutHappening | ClientHappening | OutsideHappening;
export type TraceEvent = Origin & Happening;
