import type { NodeId } from '@coterie/contract';

/* The JSON that operators' tools exchange with an engine. */

/** An engine's time and the wall clocks of its nodes at one moment, in milliseconds since 1970. */
export interface ClockReport {
  readonly now: number;
  readonly clocks: readonly { readonly node: NodeId; readonly wall: number }[];
  /** The configured nodes that are not in the ring. */
  readonly absent: readonly NodeId[];
  /** The milliseconds by which a reset would move the time, or why a reset is refused. */
  readonly reset: { readonly byMs: number } | { readonly refusal: string };
}

/** All failing work, or that with one name. */
export interface WorkSelection {
  readonly name?: string | undefined;
  /** The `next` of the previous slice. */
  readonly from?: number | undefined;
}

export interface WorkSlice {
  readonly count: number;
  /** Undefined after the last slice. */
  readonly next: number | undefined;
}
