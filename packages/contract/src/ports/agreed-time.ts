import { token } from './token.js';

/**
 * A clock on which the members of an engine agree, for state that expires. It runs only while a deadline is pending,
 * and nothing expires early. An engine that synchronises with `replicate` has the same time on all members. Only for
 * service numbers from 64 on.
 */
export interface AgreedTime {
  /**
   * The agreed time in milliseconds. All members see the same value at each point in the total order, so delivery
   * handlers may use it.
   */
  readonly now: number;
  /**
   * Returns the agreed time `milliseconds` from now, by this node's clock. Call it in a request handler and multicast
   * the result: in a delivery handler it would differ between members.
   */
  after(milliseconds: number): number;
  /**
   * Requests a tick at the deadline `until`. Call it in delivery handlers, again on each tick, and when a state is
   * restored.
   */
  wait(until: number): void;
  /**
   * Calls `listener` on every member, at the same point in the total order, when a deadline given to {@link wait} has
   * passed.
   */
  onTick(listener: () => void): void;
}
export const AgreedTime = token<AgreedTime>('AgreedTime');
