import { plugin } from '@coterie/engine-confdb';
import {
  Cluster,
  Counters,
  Database,
  Request,
  ServiceEngine,
  Stability,
  Timers,
  inject,
  struct,
  u16,
  value,
  type Client,
  type Infer,
} from '@coterie/sdk';
import { engineConformance } from '@coterie/testkit';
import { ClusterMapEngine } from '../dist/cluster-map.js';
import { Replicated, type ReplicatedMap } from '../dist/replicated-map.js';

const Write = struct({ n: u16, size: u16 });

/** The suite's programs connect to the engine's own service, while real ones come through cmap. */
@ServiceEngine({ name: 'cluster-map', service: 71 })
class WithRequest extends ClusterMapEngine {
  constructor(
    @inject(Cluster) cluster: Cluster,
    @inject(Replicated) readonly keys: ReplicatedMap,
    @inject(Counters) counters: Counters,
    @inject(Stability) stability: Stability,
    @inject(Timers) timers: Timers,
    @inject(Database) database: Database,
  ) {
    super(cluster, keys, counters, stability, timers, database);
  }

  @Request(0, Write)
  write({ n, size }: Infer<typeof Write>, client: Client): void {
    const change = { kind: 'set', key: `cluster.k${n}`, value: value.string('x'.repeat(size)) } as const;
    this.keys.submit(change, (error) => client.respond(0, error));
  }
}

describe('the cluster map as an engine', function () {
  this.timeout(60_000);
  const engines = plugin.engines.map((type) => (type === ClusterMapEngine ? WithRequest : type));
  const demands = engineConformance({
    plugin: { name: 'confdb', plugin: { ...plugin, engines }, wire: { min: 2, max: 2 } },
    engine: WithRequest,
    state: ({ keys }) => [...keys.entries()],
    change: (program, n) => program.request(0, Write, { n, size: 1 }),
    longChange: (program, n) => program.request(0, Write, { n, size: 16_000 }),
  });
  for (const { title, run } of demands) it(title, run);
});
