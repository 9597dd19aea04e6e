import { token } from './token.js';

/**
 * Reports when a message is stable, which means that all ring members have received it and it can no longer be lost.
 * This is the recommended way to delay an acknowledgement. docs/reference/sdk-low-level.md#stable-messages compares it
 * with safe delivery.
 */
export interface Stability {
  /**
   * Calls `listener` with true once every member has received the message that is being delivered and all earlier
   * messages. This takes at most about two rotations of the token. Call this method in a delivery handler.
   *
   * The listener is called with false if the message can still be lost, although the message may take effect anyway.
   * This happens if there is no quorum. It also happens if the ring has changed in the meantime, and either another
   * node's state has won or the engine does not use `replicate`.
   *
   * If the state is durable, the method also waits until a majority has stored all changes so far on disk. This wait
   * times out after 10 to 20 seconds.
   * @param options `durable: false` skips the wait for the disks. Use it for changes to entries that exist only in
   * memory.
   */
  reached(listener: (stable: boolean) => void, options?: { readonly durable: boolean }): void;
}
export const Stability = token<Stability>('Stability');
