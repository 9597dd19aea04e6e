import type { Duplex } from 'node:stream';

/** The stream that a client needs to reach a daemon. `destroySoon` closes it once all writes are flushed. */
export type StreamSocket = Duplex & { destroySoon(): void };
