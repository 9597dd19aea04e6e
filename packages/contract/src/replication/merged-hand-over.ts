import { struct } from '../codec/struct.js';
import type { Cluster, SyncDelivery } from '../ports/cluster.js';
import type { Custody } from '../ports/custody.js';
import { sameRing, type NodeId } from '../ring.js';
import { Ring } from './sides.js';
import { syncDelivery } from './sync-delivery.js';

const LEAVING = 0xfff7;
const Leaving = struct({ ring: Ring });

/**
 * The counterpart of `HandOver` for a merged state, which has no epochs. A node with the last copy delays its leave
 * until a remaining member has the state. Otherwise a rolling restart can stop the last holder while the restarted
 * nodes are still on rings of their own.
 */
export class MergedHandOver {
  readonly delivery: SyncDelivery = syncDelivery(LEAVING, Leaving, ({ ring }, from) => {
    if (sameRing(ring, this.cluster.view.ring)) this.heard(from);
  });
  private cluster!: Cluster;
  private custody: Custody | undefined;
  /** The members of the current ring that have announced their leave. */
  private readonly leaving = new Set<NodeId>();
  private announced = false;
  private hasSuccessor = false;

  /** @param isAtRisk returns whether stopping this node loses its copy of the state */
  constructor(private readonly isAtRisk: () => boolean) {}

  connect(cluster: Cluster, merged: boolean): void {
    this.cluster = cluster;
    this.custody = merged ? cluster.agreement?.custody : undefined;
    this.custody?.delayLeave(() => this.mayLeave(this.custody!));
  }

  /** Called when the ring has ended. */
  init(): void {
    this.leaving.clear();
    this.announced = this.hasSuccessor = false;
  }

  private mayLeave({ speakers, listed }: Custody): boolean {
    const { cluster } = this;
    if (!this.isAtRisk()) return true;
    if (cluster.synchronising) return false;
    if (speakers.length === 1) return listed.every((node) => cluster.view.members.includes(node));
    if (!this.announced) this.announced = cluster.multicast(LEAVING, Leaving, { ring: cluster.view.ring });
    return this.hasSuccessor;
  }

  private heard(from: NodeId): void {
    const { cluster, custody, leaving } = this;
    if (custody === undefined) return;
    leaving.add(from);
    // If all nodes leave together, the last one to announce it has no successor.
    if (from === cluster.nodeId) this.hasSuccessor = custody.speakers.some((node) => !leaving.has(node));
  }
}
