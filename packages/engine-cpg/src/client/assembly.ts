import { Fragment } from '../client-messages.js';
import type { Process } from './events.js';

interface Piece extends Process {
  readonly total: number;
  readonly type: number;
  readonly data: Uint8Array;
}

interface Unfinished {
  readonly total: number;
  readonly pieces: Uint8Array[];
  bytes: number;
}

/** Reassembles fragmented messages, separately for each sender. */
export class Assembly {
  private readonly unfinished = new Map<string, Unfinished>();

  /**
   * Adds a fragment, and returns the message if it is complete. A first fragment discards earlier ones, because their
   * sender was interrupted. Fragments without a first one belong to a message that began before this process joined,
   * and are ignored.
   */
  add(piece: Piece): Uint8Array | undefined {
    const { total, type, data } = piece;
    const sender = key(piece);
    if (type === Fragment.FIRST) this.unfinished.set(sender, { total, pieces: [], bytes: 0 });
    const message = this.unfinished.get(sender);
    if (message === undefined) return undefined;
    message.pieces.push(data);
    message.bytes += data.length;
    if (type !== Fragment.LAST && message.bytes <= message.total) return undefined;
    this.unfinished.delete(sender);
    return message.bytes === message.total ? Buffer.concat(message.pieces, message.total) : undefined;
  }

  /** Forgets the unfinished message of a process that has left. */
  drop(sender: Process): void {
    this.unfinished.delete(key(sender));
  }
}

function key({ nodeId, pid }: Process): string {
  return `${nodeId} ${pid}`;
}
