import type { Codec } from '../codec/codec.js';
import { token } from './token.js';

/** Queues messages that must not be dropped while the send queue is full or the ring is synchronising. */
export interface Outbox {
  /**
   * Like `Cluster.multicast`, but queues the message if the ring cannot accept it now. Queued messages are sent in
   * order as soon as there is room. Do not modify `value` while the message is queued.
   * @throws RangeError if 100,000 messages are already queued
   */
  send<T>(fn: number, codec: Codec<T>, value: T, tail?: Uint8Array): void;
  /**
   * Sends as many queued messages as the ring accepts. Returns true if the queue is now empty, in which case a direct
   * `multicast` cannot overtake a queued message.
   */
  flush(): boolean;
  /**
   * A second outbox, whose messages wait only for room in the send queue, and not for the end of synchronisation. A
   * synchroniser sends its messages through this outbox, and has finished when {@link flush} returns true.
   */
  readonly duringSync: Outbox;
}
export const Outbox = token<Outbox>('Outbox');
