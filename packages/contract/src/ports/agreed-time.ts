import { token } from './token.js';

/**
 * A clock on which an engine's instances on all ring members agree. Use it for state that expires. The clock runs only
 * while a deadline is pending, and no deadline expires early. If the engine synchronises with `replicate`, all members
 * have the same time. The port requires a service number of 64 or higher.
 */
export interface AgreedTime {
  /**
   * The agreed time in milliseconds. All members see the same value at each point in the total order, so delivery
   * handlers may use it.
   */
  readonly now: number;
  /**
   * Returns the agreed time that lies `milliseconds` in the future, according to this node's clock. Call it in a
   * request handler and multicast the result. Do not call it in a delivery handler, because the result differs between
   * members.
   */
  after(milliseconds: number): number;
  /**
   * Requests a tick at the agreed time `until`. Call it in delivery handlers. Call it again for the next deadline after
   * each tick, and after restoring a state.
   */
  wait(until: number): void;
  /**
   * Calls `listener` on every member, at the same point in the total order, when a deadline given to {@link wait} has
   * passed.
   */
  onTick(listener: () => void): void;
}
export const AgreedTime = token<AgreedTime>('AgreedTime');
