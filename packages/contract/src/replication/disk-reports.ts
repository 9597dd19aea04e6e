import type { Infer } from '../codec/codec.js';
import { empty, safeU64, u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';
import type { Cluster, SyncDelivery } from '../ports/cluster.js';
import type { Durability } from '../ports/durability.js';
import type { Timer } from '../ports/runtime.js';
import { sameRing, type NodeId, type RingId } from '../ring.js';
import { Ring } from './sides.js';
import { syncDelivery } from './sync-delivery.js';

/** A disk report: the sender has stored this ring's changes up to `position`, or is `failing` to write them. */
const STORED = 0xfff0;
const Stored = struct({ ring: Ring, position: safeU64, failing: u32 });
type Stored = Infer<typeof Stored>;
/** Asks the members to multicast their last report, because direct reports may have been lost. */
const NACK = 0xfff4;

const SEND_RETRY_MS = 2;

/**
 * Reports this node's stored position to the members. A direct report needs no token, but can be lost. So each
 * report is also multicast until every member has sent a direct one, and when a member asks for it.
 */
export class DiskReports {
  readonly deliveries: readonly SyncDelivery[] = [
    syncDelivery(STORED, Stored, ({ ring, position, failing }, from) => {
      if (this.isPresent(ring)) this.heard(from, failing === 0 ? position : undefined, false);
    }),
    syncDelivery(NACK, empty, () => this.multicast()),
  ];
  private cluster!: Cluster;
  private port!: Durability;
  private retry!: Timer;
  private ring: RingId | undefined;
  private last: Stored | undefined;
  /** Whether {@link last} has been multicast. */
  private ordered = true;
  /** The members from which a direct report has arrived on this ring. */
  private readonly direct = new Set<NodeId>();

  /** @param heard called for each report about the current ring; `position` is undefined if the member cannot write */
  constructor(
    private readonly members: () => readonly NodeId[],
    private readonly heard: (from: NodeId, position: number | undefined, direct: boolean) => void,
  ) {}

  connect(cluster: Cluster, port: Durability): void {
    this.cluster = cluster;
    this.port = port;
    this.retry = port.timer(() => this.multicast());
  }

  /** Resets the reports for a new ring. `ring` is undefined when the ring has ended. */
  begin(ring: RingId | undefined): void {
    this.ring = ring;
    this.last = undefined;
    this.direct.clear();
  }

  send(report: Stored): void {
    const { ring, position, failing } = report;
    if (!this.isPresent(ring)) return;
    // Failures are multicast, so a recovery must be too: it has to arrive after the failure.
    const recovers = this.last?.failing === 1 || this.retry.running;
    this.last = report;
    this.ordered = false;
    const sent = failing === 0 && this.port.report(ring, position);
    const { nodeId } = this.cluster;
    if (!sent || recovers || !this.members().every((node) => node === nodeId || this.direct.has(node)))
      this.multicast();
    if (sent) this.receivedDirectly(ring, nodeId, position);
  }

  /**
   * Asks the members to repeat their reports. Called when a write has stalled, perhaps because a direct report was
   * lost.
   */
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
