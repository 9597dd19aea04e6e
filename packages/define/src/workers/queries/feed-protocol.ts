import type { LoadedCode } from '../launch.js';
import type { EngineSource, Version } from '../../definition/version.js';

/** What the memory of a node allows the pools of its program. */
export interface SharedLimits {
  /** Engines with the same id can share threads. */
  readonly id: string;
  /** The words of its `ThreadBudget`. */
  readonly budget: Int32Array;
  readonly processBytes: number;
}

/** A message from a node to a program in its process. The program sends reports back. */
export type FeedNote =
  | {
      /** The tables are in a new store, whose chunks follow. */
      readonly kind: 'store';
      readonly layout: number;
      readonly control: SharedArrayBuffer;
      /** Its `version` comes from {@link sharedVersionOf}. */
      readonly source: EngineSource;
      /**
       * Undefined if other threads cannot import the engine. Rename it when `protocol.ts` changes, so that a program
       * with another copy of the SDK leaves its queries to the node. Do not reuse `code` or `pooled`.
       */
      readonly pools: { readonly code: LoadedCode; readonly limits: SharedLimits } | undefined;
    }
  | { readonly kind: 'chunks'; readonly chunks: readonly SharedArrayBuffer[] };

/**
 * A program reads the memory only if its definition and the node's have the same number here. An inline query runs the
 * program's definition, so a copy without the guard must get another number, also in a client of 0.1.11.
 */
export function sharedVersionOf({ number, exposed }: Version): number {
  return exposed?.guarded ? -number : number;
}
