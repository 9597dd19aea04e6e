import type { Codec } from '../codec/codec.js';
import { token } from './token.js';

/**
 * Advanced: lets the sender of each message decide about safe delivery, as cpg does. Most engines need `Stability`
 * instead. An engine that wants safe delivery for all messages of a kind says so in `@Delivery`.
 */
export interface SafeDelivery {
  /** As `multicast` of `Cluster`, and marks the message for its receivers. */
  multicast<T>(fn: number, codec: Codec<T>, value: T, tail?: Uint8Array): boolean;
  /** For delivery handlers: was the message that is being delivered marked? */
  readonly wanted: boolean;
  /**
   * For delivery handlers. Calls `listener` with true when every member has the message that is being delivered. It calls
   * `listener` with false if the ring has changed before that was known: after the engine's `onView`, and before the members
   * synchronise the engine. Members that stay together hear the same.
   */
  settled(listener: (stable: boolean) => void): void;
}
export const SafeDelivery = token<SafeDelivery>('SafeDelivery');
