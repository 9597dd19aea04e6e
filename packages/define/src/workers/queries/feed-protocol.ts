import type { LoadedCode } from '../launch.js';
import type { EngineSource } from '../../definition/version.js';

/** A message from a node to a program in its process. The program sends reports back. */
export type FeedNote =
  | {
      /** The tables are in a new store, whose chunks follow. */
      readonly kind: 'store';
      readonly layout: number;
      readonly control: SharedArrayBuffer;
      readonly source: EngineSource;
      /** Undefined if other threads cannot import the engine. */
      readonly code: LoadedCode | undefined;
    }
  | { readonly kind: 'chunks'; readonly chunks: readonly SharedArrayBuffer[] };
