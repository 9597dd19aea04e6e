import { bytes } from '../codec/bytes.js';
import type { Cluster, Synchroniser } from '../ports/cluster.js';
import type { Codec, Infer } from '../codec/codec.js';
import { list } from '../codec/list.js';
import { PIECE, Piece, replicate } from './replicate.js';
import { sameRing, type NodeId, type RingId } from '../ring.js';
import { safeU64, u32 } from '../codec/scalars.js';
import { Ring } from './sides.js';
import { struct } from '../codec/struct.js';
import { encoded } from './entry-messages.js';

/** `number` is the position of the write among those on its ring. `exists` is 0 for a tombstone. */
const Entry = struct({
  ring: Ring,
  number: safeU64,
  exists: u32,
  keySize: u32,
  valueSize: u32,
  key: bytes('keySize'),
  value: bytes('valueSize'),
});
type Entry = Infer<typeof Entry>;
const Entries = struct({ entries: list(Entry) });

/** After this many deletions, the members check which tombstones every node has seen. */
const MANY_DELETED = 1000;

const NOTHING = new Uint8Array(0);
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

/**
 * A replicated last-writer-wins map. Change it only in delivery handlers.
 *
 * After a partition, the members keep the last write to each key. Writes are ordered by the ring's sequence number,
 * then by the ring's representative, and then by the order of delivery within the ring. A write always wins over any
 * write that its author could have seen.
 *
 * So that a partition cannot bring a deleted key back, the map keeps a tombstone for the key until all nodes in the
 * nodelist have seen the deletion. It also waits for a replica outside the nodelist, until every node that has met that
 * replica has restarted.
 *
 * While a node is down, or if there is no nodelist, the map keeps all tombstones. In that situation, use few keys or
 * reuse them. With a million distinct keys, the snapshot approaches its limit of 64 MiB, above which the members can no
 * longer synchronise.
 *
 * @example
 * readonly owners = new LastWriter(struct({ node: u32 }));
 * readonly sync = this.owners.sync;
 */
export class LastWriter<V> {
  /** The synchroniser to expose as the engine's `sync`. */
  readonly sync: Synchroniser;
  private readonly entries = new Map<string, Entry>();
  private cluster: Cluster | undefined;
  private ring: RingId = { representative: 0, sequence: 0 };
  private written = 0;
  /** The number of deletions since this node last reported how many writes it has seen. */
  private deleted = 0;
  /**
   * The number of this ring's writes that each member has reported seeing. `heardByAll` is the minimum over the
   * nodelist.
   */
  private readonly heard = new Map<NodeId, number>();
  private heardByAll = 0;
  /** The members that this node has met without having them in its nodelist. */
  private readonly unlisted = new Set<NodeId>();

  constructor(private readonly codec: Codec<V>) {
    const sync: Synchroniser = replicate(Entries, {
      snapshot: () => ({ entries: [...this.entries.values()] }),
      restore: ({ entries }) => this.restore(entries),
      merge: (one, other) => ({ entries: [...latest([...one.entries, ...other.entries]).values()] }),
    });
    const connect = sync.connect?.bind(sync);
    sync.connect = (cluster) => {
      this.cluster = cluster;
      connect?.(cluster);
    };
    const init = sync.init.bind(sync);
    sync.init = (view) => {
      const { nodes = [], nodeId = 0 } = this.cluster ?? {};
      // Two unlisted nodes must not wait for each other's report.
      for (const node of view.members) if (node > nodeId) this.unlisted.add(node);
      for (const node of nodes) this.unlisted.delete(node);
      init(view);
    };
    // Outside of synchronisation an empty piece reports how many writes its sender has seen. Older members ignore it.
    const deliveries = sync.deliveries?.map((delivery) => ({
      ...delivery,
      deliver: (message: unknown, from: NodeId) => {
        if (delivery.fn === PIECE) this.hear(message as Piece, from);
        delivery.deliver(message, from);
      },
    }));
    this.sync = Object.assign(sync, { deliveries });
  }

  /** The number of keys that have a value. */
  get size(): number {
    return this.keys().length;
  }

  get(key: string): V | undefined {
    const entry = this.entries.get(key);
    return entry?.exists ? this.valueOf(entry) : undefined;
  }

  /** Returns the keys, sorted by UTF-16 code units. The order is therefore the same on every member. */
  keys(): readonly string[] {
    const existing = [...this.entries].filter(([, { exists }]) => exists);
    return existing.map(([key]) => key).sort();
  }

  /**
   * Sets a key, which must be well-formed Unicode. Call it only in a delivery handler, so that every member makes the
   * same change at the same point in the total order.
   */
  set(key: string, value: V): void {
    this.write(key, 1, encoded(this.codec, value));
  }

  /**
   * Deletes a key. Like {@link set}, call it only in a delivery handler. Deleting a missing key also counts as a write,
   * because another partition may have set the key.
   */
  delete(key: string): void {
    this.write(key, 0, NOTHING);
  }

  private write(key: string, exists: number, value: Uint8Array): void {
    const ring = this.cluster?.view.ring ?? this.ring;
    if (!sameRing(ring, this.ring)) {
      this.ring = ring;
      this.written = this.deleted = this.heardByAll = 0;
      this.heard.clear();
    }
    const name = Buffer.from(key);
    this.entries.set(name.toString(), { ring, number: this.written++, exists, key: name, value });
    if (exists === 0 && ++this.deleted >= MANY_DELETED) this.tell();
  }

  private tell(): void {
    const { ring, written, heard, cluster } = this;
    // Members prune by the reports of listed nodes alone, so each report also covers the unlisted nodes that its sender
    // knows.
    const offset = Math.min(written, ...Array.from(this.unlisted, (node) => heard.get(node) ?? 0));
    if (cluster === undefined || offset <= (heard.get(cluster.nodeId) ?? 0)) return;
    const told = cluster.multicast(PIECE, Piece, { ring, total: 0, offset, data: NOTHING });
    // If the send queue is full, the next deletion retries.
    if (told) this.deleted = 0;
  }

  /** Drops the tombstones that every node has seen, because no partition can bring those keys back. */
  private hear({ ring, total, offset }: Piece, from: NodeId): void {
    const nodes = this.cluster?.nodes ?? [];
    if (total !== 0 || offset === 0 || !sameRing(ring, this.ring)) return;
    this.heard.set(from, offset);
    const all = Math.min(...nodes.map((node) => this.heard.get(node) ?? 0));
    if (nodes.length === 0 || all <= this.heardByAll) return;
    this.heardByAll = all;
    for (const [key, entry] of this.entries) {
      if (entry.exists === 0 && (!sameRing(entry.ring, ring) || entry.number < all)) this.entries.delete(key);
    }
  }

  private valueOf({ value }: Entry): V {
    const decoded = this.codec.decode(new DataView(value.buffer, value.byteOffset), 0, value.length);
    if (!decoded.ok) throw new TypeError(`a value cannot be read: ${decoded.reason}`);
    return decoded.value;
  }

  private restore(entries: readonly Entry[]): void {
    this.entries.clear();
    for (const [key, entry] of latest(entries)) this.entries.set(key, entry);
  }
}

/** The last write of each key. */
function latest(entries: readonly Entry[]): Map<string, Entry> {
  const found = new Map<string, Entry>();
  for (const entry of entries) {
    const key = utf8.decode(entry.key);
    const other = found.get(key);
    if (other === undefined || later(entry, other)) found.set(key, entry);
  }
  return found;
}

function later(a: Entry, b: Entry): boolean {
  if (a.ring.sequence !== b.ring.sequence) return a.ring.sequence > b.ring.sequence;
  if (a.ring.representative !== b.ring.representative) return a.ring.representative > b.ring.representative;
  return a.number > b.number;
}
