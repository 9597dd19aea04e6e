import type { Origin, RingHappening } from '@coterie/observe';
import type { NodeId, RingId } from '@coterie/sdk';

export type { Origin, RingHappening } from '@coterie/observe';

/** Identifies a member of a process group by its node id and pid, as cpg does. */
export interface Address {
  readonly nodeId: NodeId;
  readonly pid: number;
}

/** A process that has joined or left a group. `reason` is cpg's numeric code for the cause. */
export interface Change extends Address {
  readonly reason: number;
}

/**
 * An event in which a client of an engine sends or receives something. `pid` is unique within a run, and `group` is the
 * name of a cpg process group. Each sender numbers its messages from 1.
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
 * An event that the test causes. `fault` describes in words what was done to the cluster. `quiet` means that no more
 * faults follow, and that all nodes must form one ring within `patience` milliseconds.
 */
export type OutsideHappening =
  | { readonly kind: 'fault'; readonly what: string }
  | { readonly kind: 'quiet'; readonly patience: number };

/**
 * Marks the point at which the trace of one incarnation of a node ends although the node may have done more, because it
 * was killed or is still running.
 */
export type CutHappening = { readonly kind: 'cut' };

export type Happening = RingHappening | CutHappening | ClientHappening | OutsideHappening;
export type TraceEvent = Origin & Happening;
