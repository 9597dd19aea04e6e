import type { Codec } from '../codec/codec.js';
import { token } from './token.js';

/**
 * Queues messages that must not be dropped under backpressure: while the send queue is full, or the ring synchronises.
 */
export interface Outbox {
  /**
   * Like `Cluster.multicast`, but queues a message that the ring does not accept now, and sends it in order as soon as
   * there is room. The value must not change in the meantime.
   * @throws RangeError if 100,000 messages are queued
   */
  send<T>(fn: number, codec: Codec<T>, value: T, tail?: Uint8Array): void;
  /**
   * Sends as many queued messages as the ring accepts. Returns true if the queue is now empty, so that a direct
   * `multicast` overtakes none.
   */
  flush(): boolean;
  /**
   * A second outbox, whose messages wait only for room and not for the end of synchronisation. A synchroniser sends
   * with it, and is done when {@link flush} returns true.
   */
  readonly duringSync: Outbox;
}
export const Outbox = token<Outbox>('Outbox');
