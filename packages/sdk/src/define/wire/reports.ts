import type { NodeId } from '../../ring.js';

/* The JSON that operators' tools exchange with an engine. */

/** An engine's time and the wall clocks of its nodes at one moment, in milliseconds since 1970. */
export interface ClockReport {
  readonly now: number;
  readonly clocks: readonly { readonly node: NodeId; readonly wall: number }[];
  /** The listed nodes that are not in the ring. */
  readonly absent: readonly NodeId[];
  /** By how much a reset would move the time, or why there can be none. */
  readonly reset: { readonly byMs: number } | { readonly refusal: string };
}

/** All failing work, or that with one name. */
export interface WorkSelection {
  readonly name?: string | undefined;
  /** `next` of the slice before. */
  readonly from?: number | undefined;
}

export interface WorkSlice {
  readonly count: number;
  /** Undefined after the last slice. */
  readonly next: number | undefined;
}
