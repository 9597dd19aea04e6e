import type { NodeId } from '@coterie/contract';

/** A message to an engine, header included, as the ring has delivered it. */
export interface KeptMessage {
  readonly from: NodeId;
  readonly view: DataView;
  /** For {@link DeliveryOptions.when}. */
  readonly stable: boolean;
}

/** The memory of a message belongs to the ring. */
export function copyOf(bytes: DataView, offset: number, length: number): DataView {
  const start = bytes.byteOffset + offset;
  return new DataView(bytes.buffer.slice(start, start + length));
}

/** Messages, and bytes of them, that are delivered between two pauses, in which the token can move. */
const AT_ONCE = 500;
const BYTES_AT_ONCE = 64 * 1024;

/**
 * Keeps the messages to an engine that gets its state later than the other members. Then it delivers them in their order, which
 * leads to the state that the others have by then. The engine's programs have to wait as long as its backlog exists.
 */
export class Backlog {
  private kept: KeptMessage[] = [];
  private next = 0;
  private caughtUp = false;

  /** @param deliver passes a message to the engine */
  constructor(private readonly deliver: (message: KeptMessage) => void) {}

  /** Keeps a copy of the message. False: nothing waits any more, and the engine can have the message now. */
  keep(from: NodeId, bytes: DataView, offset: number, length: number, stable: boolean): boolean {
    if (this.caughtUp) return false;
    this.kept.push({ from, view: copyOf(bytes, offset, length), stable });
    return true;
  }

  /** Delivers some messages. True: more wait. */
  deliverSome(): boolean {
    for (let left = AT_ONCE, bytes = 0; left > 0 && bytes < BYTES_AT_ONCE; left--) {
      const message = this.kept[this.next];
      if (message === undefined) break;
      this.next++;
      bytes += message.view.byteLength;
      this.deliver(message);
    }
    if (this.next < this.kept.length) return true;
    this.kept = [];
    this.next = 0;
    this.caughtUp = true;
    return false;
  }
}
