import {
  Cluster,
  Counters,
  CsError,
  Database,
  Delivery,
  ServiceEngine,
  Stability,
  Timers,
  inject,
  replicate,
  type Counter,
  type Engine,
  type NodeId,
  type Synchroniser,
} from '@coterie/sdk';
import { CHANGE, ChangeMessage, MapState } from './cluster-wire.js';
import { Proposals } from './proposals.js';
import { Replicated, type ReplicatedMap } from './replicated-map.js';
import { newerOf } from './stamp.js';

/**
 * Replicates the cluster map, which consists of the keys that begin with `cluster.`, to all ring members. Clients read
 * and change these keys through the cmap engine.
 */
@ServiceEngine({ name: 'cluster-map', service: 71 })
export class ClusterMapEngine implements Engine {
  readonly sync: Synchroniser;
  private readonly replication: Synchroniser;
  private readonly proposals: Proposals;
  private readonly made: Counter;
  private readonly refused: Counter;
  /** The sequence of the ring whose members last agreed on the map. */
  private agreedIn = 0;

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Replicated) private readonly map: ReplicatedMap,
    @inject(Counters) counters: Counters,
    @inject(Stability) stability: Stability,
    @inject(Timers) timers: Timers,
    @inject(Database) private readonly database: Database,
  ) {
    const hasProvider = database.get('quorum.provider') !== undefined;
    this.proposals = new Proposals(cluster, stability, timers, hasProvider);
    map.connect(this.proposals);
    // Without a quorum provider there are no epochs to show which map is newer. The members then merge
    // their maps, and all members of a ring must choose the same map.
    const merging = hasProvider ? {} : { merge: newerOf };
    const state = { snapshot: () => map.snapshot(), restore: (saved: MapState) => map.restore(saved) };
    const replication = (this.replication = replicate(
      MapState,
      { ...state, ...merging },
      { onDemand: true },
    ));
    // This synchroniser lacks `delivered`, with which every delivery would count as a write. A refused change must not
    // count, because nodes would then wait for a map that was never written to. So `onChange` reports the writes.
    this.sync = {
      deliveries: replication.deliveries ?? [],
      connect: (connected) => replication.connect?.(connected),
      init: (view) => replication.init(view),
      process: () => replication.process(),
      abort: () => replication.abort(),
      activate: () => {
        replication.activate();
        this.agreedIn = cluster.view.ring.sequence;
        this.stamp();
      },
    };
    cluster.onQuorum(() => this.stamp());
    this.made = counters.counter('made');
    this.refused = counters.counter('refused');
  }

  @Delivery(CHANGE, ChangeMessage)
  onChange(message: ChangeMessage, from: NodeId): void {
    const { cluster, map } = this;
    // Refuse a change from an earlier ring. Its sender knew that the earlier ring was writable, but this ring may not
    // be.
    const error = message.ring === cluster.view.ring.sequence ? map.apply(message) : CsError.TRY_AGAIN;
    if (error === CsError.OK) this.replication.delivered?.();
    (error === CsError.OK ? this.made : this.refused).value++;
    if (from === cluster.nodeId)
      this.proposals.delivered(message.number, error, this.database.get(message.key));
  }

  dump(): unknown {
    return this.map.stamp;
  }

  /** Stamps the map with a ring that has both quorum and an agreed map. Either of the two can come first. */
  private stamp(): void {
    const { quorate, view } = this.cluster;
    if (quorate && this.agreedIn === view.ring.sequence) this.map.agreed(this.agreedIn);
  }
}
