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

/** Keeps the keys below `cluster.` the same on all members. Clients use them through cmap. */
@ServiceEngine({ name: 'cluster-map', service: 71 })
export class ClusterMapEngine implements Engine {
  readonly sync: Synchroniser;
  private readonly replication: Synchroniser;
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
    // Without a provider there are no epochs, and the larger side would win even if only the other one has written.
    const merging = database.get('quorum.provider') === undefined ? { merge: newerOf } : {};
    const replication = withLegacyTransfer(cluster, map, logger, (state) =>
      replicate(MapState, { ...state, ...merging }, { onDemand: true }),
    );
    this.replication = replication;
    // A refused change is not a write. Otherwise nodes would wait for a map that was never written to.
    this.sync = { ...replication, delivered: () => undefined };
    this.made = counters.counter('made');
    this.refused = counters.counter('refused');
  }

  @Delivery(CHANGE, ChangeMessage)
  onChange(message: ChangeMessage, from: NodeId): void {
    const { cluster, map } = this;
    // Its sender knew only that the earlier ring was writable.
    const error = message.ring === cluster.view.ring.sequence ? map.apply(message) : CsError.TRY_AGAIN;
    if (error === CsError.OK) this.replication.delivered?.();
    (error === CsError.OK ? this.made : this.refused).value++;
    if (from === cluster.nodeId)
      this.proposals.delivered(message.number, error, this.database.get(message.key));
  }

  dump(): unknown {
    return this.map.stamp;
  }
}
