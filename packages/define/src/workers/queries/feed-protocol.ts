import type { EngineSource } from '../../definition/version.js';

/** A message from a node to a program in its process. The program sends reports back. */
export type FeedNote =
  | {
      /** The tables are in a new store, whose chunks follow. */
      readonly kind: 'store';
      readonly layout: number;
      readonly control: SharedArrayBuffer;
      readonly source: EngineSource;
      /** Whether other threads can import the engine. */
      readonly hasThreads: boolean;
    }
  | { readonly kind: 'chunks'; readonly chunks: readonly SharedArrayBuffer[] };
