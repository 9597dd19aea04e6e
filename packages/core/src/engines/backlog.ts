import type { NodeId } from '@coterie/contract';
import { Fifo } from '@coterie/contract/internal';

/** A message to an engine, header included, as the ring has delivered it. */
export interface KeptMessage {
  readonly from: NodeId;
  readonly view: DataView;
  /** The argument for {@link DeliveryOptions.when}. */
  readonly stable: boolean;
}

/** Copies a message, because its memory belongs to the ring. */
export function copyOf(bytes: DataView, offset: number, length: number): DataView {
  const start = bytes.byteOffset + offset;
  return new DataView(bytes.buffer.slice(start, start + length));
}

/** The maximum number and size of the messages that are delivered before the backlog yields to the token. */
const MAX_BATCH_MESSAGES = 500;
const MAX_BATCH_BYTES = 64 * 1024;

/**
 * Buffers the messages for an engine that gets its state later than the other members. It then delivers them in order,
 * which brings the engine to the current state of the others. The engine's clients wait for as long as the backlog
 * exists.
 */
export class Backlog {
  private readonly kept = new Fifo<KeptMessage>();
  private caughtUp = false;

  /** @param deliver passes a message to the engine */
  constructor(private readonly deliver: (message: KeptMessage) => void) {}

  /**
   * Buffers a copy of the message. Returns false if the backlog is empty, so that the engine can get the message now.
   */
  keep(from: NodeId, bytes: DataView, offset: number, length: number, stable: boolean): boolean {
    if (this.caughtUp) return false;
    this.kept.push({ from, view: copyOf(bytes, offset, length), stable });
    return true;
  }

  /** Delivers a batch of messages. Returns whether more remain. */
  deliverSome(): boolean {
    for (let left = MAX_BATCH_MESSAGES, bytes = 0; left > 0 && bytes < MAX_BATCH_BYTES; left--) {
      const message = this.kept.shift();
      if (message === undefined) break;
      bytes += message.view.byteLength;
      this.deliver(message);
    }
    this.caughtUp = this.kept.length === 0;
    return !this.caughtUp;
  }
}
