import type { Outbox } from './outbox.js';

/**
 * The `Outbox` that the executive offers. Engines do not use the addition: `defineEngine` runs transactions with it.
 */
export interface TokenOutbox extends Outbox {
  /**
   * Asks for the token, and calls `listener` once when it arrives, before this node sends. The ring waits for the
   * listener. A second call replaces it. Executives of earlier releases lack this method.
   */
  atToken?(listener: () => void): void;
}
