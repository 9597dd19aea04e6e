/** Wire version 1 of the cluster map, for rings with a node of an earlier release. It has no epochs. */
import {
  list,
  message,
  padding,
  safeU64,
  slot,
  u32,
  u8,
  type Cluster,
  type DatabaseValue,
  type Infer,
  type Logger,
  type NodeId,
  type ReplicatedState,
  type SyncDelivery,
  type SyncView,
  type Synchroniser,
} from '@coterie/sdk';
import type { MapState } from './cluster-wire.js';
import type { ReplicatedMap } from './replicated-map.js';
import { isNewer, type Stamp } from './stamp.js';
import { valueFromBytes, valueToBytes } from './value-bytes.js';
import { KeyValue } from './wire.js';

const LEGACY_WIRE = 1;
export const LegacyMessage = { here: 1, snapshot: 2 } as const;

/** Announces that the sender runs the cluster map. */
const Here = message({ ring: safeU64 });

/** A part of a member's map. The parts arrive in order. */
const Snapshot = message({
  ring: safeU64,
  quorateIn: safeU64,
  changes: safeU64,
  last: slot(u8),
  count: slot(u32),
  reserved: padding(8),
  items: list(KeyValue, 'count'),
});

/** The approximate size in bytes of the keys and values in a part of a map. */
const PART_SIZE = 32 * 1024;

/** The part of the cluster map that the transfer uses. */
export type TransferredMap = Pick<ReplicatedMap, 'stamp' | 'entries' | 'fits' | 'agreed' | 'adopt'>;

type Part = Infer<typeof Snapshot>;

/** The parts of a member's map that have arrived. */
interface Offer {
  readonly stamp: Stamp;
  readonly entries: Map<string, DatabaseValue>;
  /** The size in bytes of all keys and values. */
  bytes: number;
  state: 'open' | 'whole' | 'broken';
}

/**
 * In wire version 1 the legacy transfer chooses the map. The replication runs beside it, so that it has
 * an epoch for the map when the last node is upgraded.
 */
export function withLegacyTransfer(
  cluster: Cluster,
  map: ReplicatedMap,
  logger: Logger,
  replicate: (state: ReplicatedState<MapState>) => Synchroniser,
): Required<Synchroniser> {
  // The members agree on the version between `init` and `process`.
  const isLegacy = (): boolean => cluster.wire === LEGACY_WIRE;
  const legacy = new LegacyTransfer(cluster, map, logger);
  const replication = replicate({
    snapshot: () => map.snapshot(),
    restore: (state) => (isLegacy() ? undefined : map.restore(state)),
  });
  return {
    deliveries: [...(replication.deliveries ?? []), ...legacy.deliveries],
    connect: (connected) => replication.connect?.(connected),
    delivered: () => replication.delivered?.(),
    init: (view) => {
      replication.init(view);
      legacy.init(view);
    },
    process: () => (isLegacy() && legacy.process() === 'again' ? 'again' : replication.process()),
    activate: () => {
      replication.activate();
      legacy.activate();
      if (isLegacy() && map.stamp.changes > 0) replication.delivered?.();
    },
    abort: () => {
      replication.abort();
      legacy.abort();
    },
  };
}

/**
 * Gives all members of a ring the same map. Members that have stayed together since they last agreed have the same one,
 * and the lowest of them sends it if there are other members. All members then use the newest map: the one that was
 * quorate in the newest ring, then the one with the most changes, then that of the lowest node. A map without changes
 * is not sent.
 */
export class LegacyTransfer implements Synchroniser {
  readonly deliveries: readonly SyncDelivery[] = [
    { fn: LegacyMessage.here, codec: Here, deliver: this.receiveHere.bind(this) },
    { fn: LegacyMessage.snapshot, codec: Snapshot, deliver: this.receiveSnapshot.bind(this) },
  ];
  /** This node, and the members that have been in all its rings since they last agreed with it. */
  private peers: ReadonlySet<NodeId>;
  private readonly present = new Set<NodeId>();
  private readonly offers = new Map<NodeId, Offer>();
  /** The parts of this node's map that have not been created yet, and the next one to send. */
  private unsent: Iterator<Part, undefined> = [].values();
  private part: Part | undefined;
  private announced = false;
  /** The sequence of the ring whose members last agreed. */
  private agreedIn = 0;

  constructor(
    private readonly cluster: Cluster,
    private readonly map: TransferredMap,
    private readonly logger: Logger,
  ) {
    this.peers = new Set([cluster.nodeId]);
    cluster.onQuorum(() => this.mark());
  }

  init({ members, transitional }: SyncView): void {
    const { nodeId } = this.cluster;
    this.peers = new Set([nodeId, ...transitional.filter((node) => this.peers.has(node))]);
    this.present.clear();
    this.offers.clear();
    this.announced = false;
    const hasNewMembers = members.some((node) => !this.peers.has(node));
    const sendsMap = hasNewMembers && nodeId === Math.min(...this.peers) && this.map.stamp.changes > 0;
    this.unsent = sendsMap ? this.parts() : [].values();
    this.part = undefined;
  }

  process(): 'done' | 'again' {
    const { cluster } = this;
    this.announced ||= cluster.multicast(LegacyMessage.here, Here, { ring: cluster.view.ring.sequence });
    if (!this.announced) return 'again';
    for (;;) {
      this.part ??= this.unsent.next().value;
      if (this.part === undefined) return 'done';
      if (!cluster.multicast(LegacyMessage.snapshot, Snapshot, this.part)) return 'again';
      this.part = undefined;
    }
  }

  activate(): void {
    const best = this.best();
    if (best !== undefined) {
      const { agreement } = this.cluster;
      // Changes that wait for their acknowledgement fail when this node's map is replaced.
      if (![...this.peers].some((node) => this.offers.get(node) === best))
        agreement?.reached(false, agreement.time);
      this.logger.debug(`the cluster map: ${best.stamp.changes} changes, ${this.map.stamp.changes} before`);
      this.map.adopt(best.stamp, best.entries);
    }
    this.peers = new Set(this.present);
    this.offers.clear();
    this.agreedIn = this.cluster.view.ring.sequence;
    this.mark();
  }

  abort(): void {
    this.offers.clear();
  }

  receiveHere({ ring }: Infer<typeof Here>, from: NodeId): void {
    if (this.isCurrent(ring)) this.present.add(from);
  }

  receiveSnapshot({ ring, quorateIn, changes, last, items }: Part, from: NodeId): void {
    if (!this.isCurrent(ring)) return;
    let offer = this.offers.get(from);
    if (offer === undefined) {
      offer = { stamp: { quorateIn, changes }, entries: new Map(), bytes: 0, state: 'open' };
      this.offers.set(from, offer);
    }
    if (offer.state !== 'open') return;
    for (const { key, type, value: bytes } of items) {
      // This has to be a copy, because the packet's memory will be used again.
      const value = valueFromBytes(type, bytes.slice());
      offer.bytes += key.length + bytes.length;
      if (value === undefined || !this.map.fits(key, offer.bytes)) return this.refuse(offer, from);
      offer.entries.set(key, value);
    }
    if (last !== 0) offer.state = 'whole';
  }

  private refuse(offer: Offer, from: NodeId): void {
    offer.state = 'broken';
    offer.entries.clear();
    this.logger.warn(`the cluster map of node ${from} is invalid, so it is ignored`);
  }

  /** Updates the stamp. A provider may decide before or after this synchronisation. */
  private mark(): void {
    const { quorate, view } = this.cluster;
    const { sequence } = view.ring;
    if (quorate && this.agreedIn === sequence) this.map.agreed(sequence);
  }

  /** Whether a message belongs to this synchronisation, and not to one that was aborted. */
  private isCurrent(ring: number): boolean {
    return this.cluster.wire === LEGACY_WIRE && ring === this.cluster.view.ring.sequence;
  }

  private best(): Offer | undefined {
    let best: Offer | undefined;
    for (const [, offer] of [...this.offers].sort(([a], [b]) => a - b)) {
      if (offer.state !== 'whole') continue;
      if (best === undefined || isNewer(offer.stamp, best.stamp)) best = offer;
    }
    return best;
  }

  /**
   * Creates each part when there is room to send it, because all parts at once would delay the token. The map does not
   * change meanwhile.
   */
  private *parts(): Generator<Part, undefined> {
    const ring = this.cluster.view.ring.sequence;
    const { stamp } = this.map;
    let items: { key: string; type: number; value: Uint8Array }[] = [];
    let size = 0;
    for (const [key, value] of this.map.entries()) {
      const bytes = valueToBytes(value);
      if (size + key.length + bytes.length > PART_SIZE) {
        yield { ring, ...stamp, last: 0, items };
        items = [];
        size = 0;
      }
      items.push({ key, type: value.type, value: bytes });
      size += key.length + bytes.length;
    }
    yield { ring, ...stamp, last: 1, items };
  }
}
