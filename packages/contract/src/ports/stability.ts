import { token } from './token.js';

/**
 * Reports when a message is stable: all members have it, so it cannot be lost. This is the recommended way to delay an
 * acknowledgement. docs/reference/sdk-low-level.md#stable-messages compares it with safe delivery.
 */
export interface Stability {
  /**
   * Calls `listener` with true when every member has the message being delivered and all before it, which takes at most
   * about two rotations of the token. Call it in a delivery handler.
   *
   * Calls `listener` with false if the message can still be lost: there is no quorum, or the ring has changed meanwhile
   * and another node's state has won, or the engine does not use `replicate`. The message may take effect nevertheless.
   *
   * With durable state it also waits until all changes so far are on the disks of a majority, and times out after 10 to
   * 20 s.
   * @param options `durable: false` skips the wait for the disks, for a change of entries that are in memory only
   */
  reached(listener: (stable: boolean) => void, options?: { readonly durable: boolean }): void;
}
export const Stability = token<Stability>('Stability');
