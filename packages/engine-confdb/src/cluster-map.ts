import {
  Cluster,
  Counters,
  CsError,
  Database,
  Delivery,
  Logger,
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
import { withLegacyTransfer } from './legacy-transfer.js';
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
  private readonly replication: Required<Synchroniser>;
  private readonly proposals: Proposals;
  private readonly made: Counter;
  private readonly refused: Counter;

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Replicated) private readonly map: ReplicatedMap,
    @inject(Counters) counters: Counters,
    @inject(Logger) logger: Logger,
    @inject(Stability) stability: Stability,
    @inject(Timers) timers: Timers,
    @inject(Database) private readonly database: Database,
  ) {
    this.proposals = new Proposals(cluster, stability, timers);
    map.connect(this.proposals);
    // Without a quorum provider there are no epochs to show which side of a partition is newer. Unless the maps were
    // merged, the larger side would win even if only the smaller side had written.
    const merging = database.get('quorum.provider') === undefined ? { merge: newerOf } : {};
    const replication = withLegacyTransfer(cluster, map, logger, (state) =>
      replicate(MapState, { ...state, ...merging }, { onDemand: true }),
    );
    this.replication = replication;
    // By default, every delivery counts as a write. `onChange` reports the writes itself instead, because a refused
    // change must not count: nodes would then wait for a map that was never written to.
    this.sync = { ...replication, delivered: () => undefined };
    this.made = counters.counter('made');
    this.refused = counters.counter('refused');
  }

  @Delivery(CHANGE, ChangeMessage)
  onChange(message: ChangeMessage, from: NodeId): void {
    const { cluster, map } = this;
    // Refuse a change from an earlier ring. Its sender knew that the earlier ring was writable, but this ring may not
    // be.
    const error = message.ring === cluster.view.ring.sequence ? map.apply(message) : CsError.TRY_AGAIN;
    if (error === CsError.OK) this.replication.delivered();
    (error === CsError.OK ? this.made : this.refused).value++;
    if (from === cluster.nodeId)
      this.proposals.delivered(message.number, error, this.database.get(message.key));
  }

  dump(): unknown {
    return this.map.stamp;
  }
}
