import { token } from './token.js';

/**
 * Tells when a message is stable: all members have it, so it cannot be lost. This is the recommended way to delay an
 * acknowledgement. docs/sdk.md compares it with safe delivery.
 */
export interface Stability {
  /**
   * For delivery handlers. Calls `listener` with true when every member has the message that is being delivered and all
   * before it, which takes at most about two rotations of the token. It calls `listener` with false if the message can still be
   * lost: there is no quorum, or the ring has changed meanwhile and the state of another node counts, or the engine does
   * not use `replicate`. The message may have its effect nevertheless.
   *
   * With durable state it also waits until all changes so far are on the disks of a majority, and times out after 10 to 20 s.
   * @param options `durable: false` does not wait for disks, for a change of entries that are in memory only
   */
  reached(listener: (stable: boolean) => void, options?: { readonly durable: boolean }): void;
}
export const Stability = token<Stability>('Stability');
