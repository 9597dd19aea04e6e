import type { NodeId } from '@coterie/contract';

/* The JSON that operators' tools exchange with an engine. */

/**
 * An engine's time and the wall clocks of its nodes, as they were at one moment. All times are in milliseconds since
 * 1970.
 */
export interface ClockReport {
  readonly now: number;
  readonly clocks: readonly { readonly node: NodeId; readonly wall: number }[];
  /** The configured nodes that are not in the ring. */
  readonly absent: readonly NodeId[];
  /**
   * The number of milliseconds by which a reset would move the engine's time, or the reason why a reset would be
   * refused.
   */
  readonly reset: { readonly byMs: number } | { readonly refusal: string };
}

/** The jobs of one action that are due but have not started yet. */
export interface ActionBacklog {
  readonly name: string;
  /** The number of jobs that are due but have not started. */
  readonly due: number;
  /** How long the oldest waiting job has been due, in milliseconds. */
  readonly oldestMs: number;
}

/** All failing work, or that with one name. */
export interface WorkSelection {
  readonly name?: string | undefined;
  /** Whether to drop the waiting and running work with this name too. */
  readonly pending?: boolean;
  /** The `next` of the previous slice. */
  readonly from?: number | undefined;
}

export interface WorkSlice {
  readonly count: number;
  /** Undefined after the last slice. */
  readonly next: number | undefined;
}
