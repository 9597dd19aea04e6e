import type { Codec } from '../codec/codec.js';
import { token } from './token.js';

/**
 * An advanced port that lets the sender choose safe delivery for each message, as cpg does. Most engines should use
 * `Stability` instead. To request safe delivery for all messages of one kind, use the options of `@Delivery`.
 */
export interface SafeDelivery {
  /** Like `Cluster.multicast`, but marks the message for safe delivery. */
  multicast<T>(fn: number, codec: Codec<T>, value: T, tail?: Uint8Array): boolean;
  /** Whether the message being delivered was marked for safe delivery. Read it in a delivery handler. */
  readonly wanted: boolean;
  /**
   * Calls `listener` with true once every member has received the message that is being delivered. If the ring changes
   * before that is known, the listener is called with false, after the engine's `onView` and before its
   * synchronisation. Members that stay together receive the same value. Call this method in a delivery handler.
   */
  settled(listener: (stable: boolean) => void): void;
}
export const SafeDelivery = token<SafeDelivery>('SafeDelivery');
