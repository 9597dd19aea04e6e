import { isGeneratorObject } from 'node:util/types';
import type { Codec } from '../codec/codec.js';
import type { Cluster } from '../ports/cluster.js';
import type { RingId } from '../ring.js';
import {
  DIGEST,
  MessageId,
  Missing,
  digestOf,
  type Digests,
  type Part,
  type Parts,
} from './entry-messages.js';
import { scratchEncoder } from './scratch-encoder.js';

/** The maximum number of entries, and of entry bytes, per step. */
const AT_ONCE = 1000;
const BYTES_AT_ONCE = 256 * 1024;
/** The maximum number of ranges in one message. */
const MAX_RANGES = 4000;

/** Returns the remaining steps if `ReplicatedEntries.add` returned a generator. */
export function stepsOf(added: unknown): Iterable<undefined> {
  return isGeneratorObject(added) ? (added as Generator<undefined>) : [];
}

/** Collects another member's entries, and adds them to the state in order. */
export class EntryReceiver<T> {
  /** The entries that this node has so far, by index. The array may be sparse. */
  readonly entries: T[] = [];
  /** The total number of entries. Undefined until the sender's first message. */
  private count: number | undefined;
  private readonly digests: string[] = [];
  /** The parts received so far of an entry that spans several messages. */
  private long: { readonly index: number; readonly parts: Uint8Array[]; size: number } | undefined;

  /**
   * @param own entries that the sender may have, too
   * @param add puts an entry into the state
   */
  constructor(
    private readonly cluster: Pick<Cluster, 'multicast'>,
    private readonly ring: RingId,
    private readonly codec: Codec<T>,
    private readonly own: readonly T[],
    private readonly add: (entry: T) => unknown,
  ) {}

  takeDigests({ count, first, digests }: Digests): void {
    this.count ??= count;
    if (first !== this.digests.length) return;
    const text = Buffer.from(digests).toString('latin1');
    for (let at = 0; at < text.length; at += DIGEST) this.digests.push(text.slice(at, at + DIGEST));
  }

  /** @throws TypeError for an entry that cannot be read */
  takeParts({ count, parts }: Parts): void {
    this.count ??= count;
    for (const part of parts) {
      if (part.index >= this.count || this.entries[part.index] !== undefined) continue;
      const data = this.whole(part);
      if (data === undefined) continue;
      const decoded = this.codec.decode(new DataView(data.buffer, data.byteOffset), 0, data.length);
      if (!decoded.ok) throw new TypeError(`an entry of the state cannot be read: ${decoded.reason}`);
      this.entries[part.index] = decoded.value;
    }
  }

  /**
   * Runs the transfer in steps.
   * @param digests whether the sender sends the digests first
   */
  *receive(digests: boolean): Generator<undefined, void> {
    if (digests) yield* this.findMissing();
    while (this.count === undefined) yield;
    for (let added = 0; added < this.count; yield) {
      const end = Math.min(this.count, added + AT_ONCE);
      for (let bytes = 0; added < end && bytes < BYTES_AT_ONCE; added++) {
        const next = this.entries[added];
        if (next === undefined) break;
        bytes += this.codec.size(next);
        yield* stepsOf(this.add(next));
      }
    }
  }

  /** Reuses the entries that this node already has, and requests the others. */
  private *findMissing(): Generator<undefined, void> {
    const { cluster, ring, digests, entries } = this;
    const known = yield* this.ownDigests();
    while (this.count === undefined || digests.length < this.count) yield;
    let ranges: { from: number; to: number }[] = [];
    for (const [index, digest] of digests.entries()) {
      const entry = known.get(digest);
      const last = ranges.at(-1);
      if (entry !== undefined) entries[index] ??= entry;
      else if (last?.to === index) last.to++;
      else ranges.push({ from: index, to: index + 1 });
      if (index % AT_ONCE === 0) yield;
    }
    while (ranges.length > 0) {
      const message = { ring, ranges: ranges.slice(0, MAX_RANGES) };
      while (!cluster.multicast(MessageId.missing, Missing, message)) yield;
      ranges = ranges.slice(MAX_RANGES);
    }
  }

  private *ownDigests(): Generator<undefined, Map<string, T>> {
    const known = new Map<string, T>();
    const encode = scratchEncoder(this.codec);
    let bytes = 0;
    for (const entry of this.own) {
      const data = encode(entry);
      known.set(Buffer.from(digestOf(data)).toString('latin1'), entry);
      bytes += data.length;
      if (bytes < BYTES_AT_ONCE && known.size % AT_ONCE > 0) continue;
      bytes = 0;
      yield;
    }
    return known;
  }

  /** Reassembles an entry. Returns its bytes after the last part, and undefined before. */
  private whole({ index, total, offset, data }: Part): Uint8Array | undefined {
    if (data.length === total) return data.slice();
    if (offset === 0) this.long = { index, parts: [], size: 0 };
    const { long } = this;
    if (long?.index !== index || long.size !== offset || offset + data.length > total) return undefined;
    long.parts.push(data.slice());
    long.size += data.length;
    return long.size === total ? Buffer.concat(long.parts) : undefined;
  }
}
