/* Sends entries of any size as a stream of bytes, in pieces that fit into a message. */
import { StateEntry } from './state-entry.js';
import { MAX_PIECE } from './wire.js';

const SIZE_BYTES = 4;

/** Yields the pieces, and encodes the entries only when they are needed. The last piece, which may be empty, is returned. */
export function* piecesOf(entries: Iterable<StateEntry>): Generator<Uint8Array, Uint8Array> {
  let parts: Buffer[] = [];
  let length = 0;
  for (const entry of entries) {
    const bytes = Buffer.alloc(SIZE_BYTES + StateEntry.size(entry));
    bytes.writeUInt32LE(bytes.length - SIZE_BYTES);
    StateEntry.encode(entry, viewOf(bytes), SIZE_BYTES);
    parts.push(bytes);
    if ((length += bytes.length) < MAX_PIECE) continue;
    let unsent = Buffer.concat(parts);
    for (; unsent.length >= MAX_PIECE; unsent = unsent.subarray(MAX_PIECE))
      yield unsent.subarray(0, MAX_PIECE);
    [parts, length] = [[unsent], unsent.length];
  }
  return Buffer.concat(parts);
}

/** Collects the entries from the pieces of {@link piecesOf}. */
export class EntryCollector {
  readonly entries: StateEntry[] = [];
  private parts: Uint8Array[] = [];
  private length = 0;
  /** The bytes without which no further entry is complete. */
  private needed = SIZE_BYTES;

  /** @throws TypeError for an invalid entry */
  add(piece: Uint8Array): void {
    this.parts.push(new Uint8Array(piece));
    if ((this.length += piece.length) < this.needed) return;
    let unread = Buffer.concat(this.parts);
    for (;;) {
      this.needed = SIZE_BYTES + (unread.length < SIZE_BYTES ? 0 : unread.readUInt32LE());
      if (unread.length < this.needed) break;
      const entry = StateEntry.decode(viewOf(unread), SIZE_BYTES, this.needed - SIZE_BYTES);
      if (!entry.ok) throw new TypeError(`a table of another node is invalid: ${entry.reason}`);
      this.entries.push(entry.value);
      unread = unread.subarray(this.needed);
    }
    [this.parts, this.length] = [[unread], unread.length];
  }
}

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}
