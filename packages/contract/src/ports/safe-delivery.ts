import type { Codec } from '../codec/codec.js';
import { token } from './token.js';

/**
 * Advanced: lets the sender of each message decide about safe delivery, as cpg does. Most engines need `Stability`
 * instead. An engine that wants safe delivery for all messages of a kind says so in `@Delivery`.
 */
export interface SafeDelivery {
  /** Like `Cluster.multicast`, but marks the message for safe delivery. */
  multicast<T>(fn: number, codec: Codec<T>, value: T, tail?: Uint8Array): boolean;
  /** Whether the message being delivered was marked for safe delivery. Read it in a delivery handler. */
  readonly wanted: boolean;
  /**
   * Calls `listener` with true when every member has the message being delivered. If the ring changes before that is
   * known, calls it with false, after the engine's `onView` and before its synchronisation. Members that stay together
   * get the same value. Call it in a delivery handler.
   */
  settled(listener: (stable: boolean) => void): void;
}
export const SafeDelivery = token<SafeDelivery>('SafeDelivery');
