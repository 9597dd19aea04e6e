import type { Outbox } from './outbox.js';

/**
 * The `Outbox` that the executive provides, with an additional method that `defineEngine` uses to run transactions.
 * Engines do not call that method themselves.
 */
export interface TokenOutbox extends Outbox {
  /**
   * Requests the token, and calls `listener` once when the token arrives, before this node sends its messages. The ring
   * waits until the listener returns. A second call replaces the pending listener.
   */
  atToken(listener: () => void): void;
}
