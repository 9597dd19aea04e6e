import type { Codec } from '../codec/codec.js';
import type { Cluster } from '../ports/cluster.js';
import type { RingId } from '../ring.js';
import {
  DIGEST,
  Digests,
  MessageId,
  Parts,
  digestOf,
  encoded,
  type Missing,
  type Part,
} from './entry-messages.js';
import { scratchEncoder } from './scratch-encoder.js';

/** The maximum entry bytes, and the maximum number of entries, in one message. */
const MESSAGE_SIZE = 64 * 1024;
const MAX_ENTRIES_PER_MESSAGE = 1000;
/** The maximum number of messages in flight. More would delay the messages of programs. */
const MAX_IN_FLIGHT = 4;
const HASHED_BYTES_AT_ONCE = 256 * 1024;

/** Sends entries to the members that lack them, in steps between which the daemon does other work. */
export class EntrySender<T> {
  private underway = 0;
  private wanted: { from: number; to: number }[] = [];
  private readonly sent: Uint8Array;
  /** The entry that is partly sent. */
  private current: { readonly index: number; readonly data: Uint8Array; offset: number } | undefined;

  constructor(
    private readonly cluster: Pick<Cluster, 'multicast'>,
    private readonly ring: RingId,
    private readonly codec: Codec<T>,
    private readonly entries: readonly T[],
  ) {
    this.sent = new Uint8Array(entries.length);
  }

  /** Called when one of this sender's messages is delivered. */
  arrived(): void {
    this.underway--;
  }

  want({ ranges }: Missing): void {
    for (const { from, to } of ranges) this.wanted.push({ from, to: Math.min(to, this.entries.length) });
  }

  /**
   * Runs the transfer in steps.
   * @param digests whether to send digests first, so that receivers request only the entries that they lack
   */
  *send(digests: boolean): Generator<undefined, void> {
    if (digests) yield* this.sendDigests();
    else {
      this.wanted.push({ from: 0, to: this.entries.length });
      // The receivers need the count even if there are no entries.
      yield* this.post(MessageId.parts, Parts, this.message([]));
    }
    for (;;) {
      const parts = this.nextParts();
      if (parts.length > 0) yield* this.post(MessageId.parts, Parts, this.message(parts));
      else yield;
    }
  }

  private *sendDigests(): Generator<undefined, void> {
    const { ring, entries, codec } = this;
    const encode = scratchEncoder(codec);
    let first = 0;
    do {
      const digests: Uint8Array[] = [];
      for (let bytes = 0; bytes < HASHED_BYTES_AT_ONCE && digests.length < MAX_ENTRIES_PER_MESSAGE;) {
        const entry = entries[first + digests.length];
        if (entry === undefined) break;
        const data = encode(entry);
        bytes += data.length;
        digests.push(digestOf(data));
      }
      const message = { ring, count: entries.length, first, digests: Buffer.concat(digests) };
      yield* this.post(MessageId.digests, Digests, message);
      first += message.digests.length / DIGEST;
    } while (first < entries.length);
  }

  private message(parts: readonly Part[]): Parts {
    return { ring: this.ring, count: this.entries.length, parts };
  }

  private nextParts(): Part[] {
    const parts: Part[] = [];
    for (let room = MESSAGE_SIZE; room > 0 && parts.length < MAX_ENTRIES_PER_MESSAGE;) {
      const current = (this.current ??= this.nextEntry());
      if (current === undefined) break;
      const { index, data, offset } = current;
      const part = data.subarray(offset, offset + room);
      parts.push({ index, total: data.length, offset, data: part });
      current.offset += part.length;
      room -= part.length;
      if (current.offset === data.length) this.current = undefined;
    }
    return parts;
  }

  /** Entries are multicast, so each is sent once, however many members request it. */
  private nextEntry(): EntrySender<T>['current'] {
    for (let [range] = this.wanted; range !== undefined; [range] = this.wanted) {
      while (range.from < range.to) {
        const index = range.from++;
        if (this.sent[index] === 1) continue;
        this.sent[index] = 1;
        return { index, data: encoded(this.codec, this.entries[index]!), offset: 0 };
      }
      this.wanted.shift();
    }
    return undefined;
  }

  private *post<M>(fn: number, codec: Codec<M>, message: M): Generator<undefined, void> {
    while (this.underway >= MAX_IN_FLIGHT || !this.cluster.multicast(fn, codec, message)) yield;
    this.underway++;
  }
}
