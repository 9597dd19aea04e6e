import type { LoadedCode } from '../launch.js';
import type { EngineSource } from '../../definition/version.js';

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
      readonly source: EngineSource;
      /**
       * Undefined if other threads cannot import the engine. Rename it when `protocol.ts` changes, so that a program
       * with another copy of the SDK leaves its queries to the node. Do not reuse `code` or `pooled`.
       */
      readonly pools: { readonly code: LoadedCode; readonly limits: SharedLimits } | undefined;
    }
  | { readonly kind: 'chunks'; readonly chunks: readonly SharedArrayBuffer[] };
