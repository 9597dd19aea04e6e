import type { Infer } from '../codec/codec.js';
import { empty, safeU64, u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import type { Cluster, SyncDelivery } from '../ports/cluster.js';
import type { Durability } from '../ports/durability.js';
import type { Timer } from '../ports/runtime.js';
import { sameRing, type NodeId, type RingId } from '../ring.js';
import { Ring } from './sides.js';
import { on } from './sync-delivery.js';

/** A member has the changes of this ring up to `position` on its disk, or is `failing` to write them. */
const STORED = 0xfff0;
const Stored = struct({ ring: Ring, position: safeU64, failing: u32 });
type Stored = Infer<typeof Stored>;
/** A member may have missed direct reports. */
const NACK = 0xfff4;

const SEND_RETRY_MS = 2;

/**
 * Tells the members how far this node's disk is. A direct report needs no token, but can be lost, and earlier releases ignore it. So
 * a report also goes through the ring until every member has sent a direct one, and when a member asks for it.
 */
export class DiskReports {
  readonly deliveries: readonly SyncDelivery[] = [
    on(STORED, Stored, ({ ring, position, failing }, from) => {
      if (this.isPresent(ring)) this.heard(from, failing === 0 ? position : undefined, false);
    }),
    on(NACK, empty, () => this.multicast()),
  ];
  private cluster!: Cluster;
  private port!: Durability;
  private retry!: Timer;
  private ring: RingId | undefined;
  private last: Stored | undefined;
  /** True: {@link last} is in the ring's order. */
  private ordered = true;
  /** The members whose direct reports have come on this ring. */
  private readonly direct = new Set<NodeId>();

  /** @param heard gets the reports of the present ring. The position is undefined if the member cannot write. */
  constructor(
    private readonly members: () => readonly NodeId[],
    private readonly heard: (from: NodeId, position: number | undefined, direct: boolean) => void,
  ) {}

  connect(cluster: Cluster, port: Durability): void {
    this.cluster = cluster;
    this.port = port;
    this.retry = port.timer(() => this.multicast());
  }

  /** @param ring undefined: the ring has ended */
  begin(ring: RingId | undefined): void {
    this.ring = ring;
    this.last = undefined;
    this.direct.clear();
  }

  send(report: Stored): void {
    const { ring, position, failing } = report;
    if (!this.isPresent(ring)) return;
    // The end of a failure must follow it in the order.
    const recovers = this.last?.failing === 1 || this.retry.running;
    this.last = report;
    this.ordered = false;
    const sent = failing === 0 && this.port.report?.(ring, position) === true;
    const { nodeId } = this.cluster;
    if (!sent || recovers || !this.members().every((node) => node === nodeId || this.direct.has(node)))
      this.multicast();
    if (sent) this.receivedDirectly(ring, nodeId, position);
  }

  /** A write has waited for a while, perhaps for a direct report that was lost. */
  request(): void {
    if (this.direct.size > 0) this.cluster.multicast(NACK, empty, undefined);
  }

  receivedDirectly(ring: RingId, from: NodeId, position: number): void {
    if (!this.isPresent(ring)) return;
    this.direct.add(from);
    this.heard(from, position, true);
  }

  private multicast(): void {
    if (this.last === undefined || this.ordered) return;
    this.ordered = this.cluster.multicast(STORED, Stored, this.last);
    if (!this.ordered) this.retry.start(SEND_RETRY_MS);
  }

  private isPresent(ring: RingId): boolean {
    return this.ring !== undefined && sameRing(ring, this.ring);
  }
}
