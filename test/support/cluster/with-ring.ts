import { Cluster, type ClusterPlan } from './cluster.js';
import { boot } from './scenarios.js';
import { Loopback } from './loopback.js';

export interface RingPlan extends Pick<
  ClusterPlan,
  'token' | 'encrypted' | 'project' | 'cpg' | 'sections' | 'totem'
> {
  readonly nodes: number;
  /** The default is `udpu`. */
  readonly transport?: string;
  /** Further links have the addresses 127.0.LINK.NODE, and the port that `totem` gives them. */
  readonly links?: number;
  /** The words in front of the daemon's command, as in {@link Loopback.direct}. `folder` is that of the cluster. */
  readonly prefix?: (node: number, folder: string) => readonly string[];
}

/** Runs a test with a ring, and ends the ring. */
export async function withRing(plan: RingPlan, test: (cluster: Cluster) => Promise<void>): Promise<void> {
  const cluster = await startRing(plan);
  let failed = true;
  try {
    await test(cluster);
    failed = false;
  } finally {
    await endRing(cluster, failed);
  }
}

/** Starts a ring and waits until it has all nodes. */
export async function startRing({
  nodes: count,
  prefix,
  links = 1,
  transport = 'udpu',
  ...rest
}: RingPlan): Promise<Cluster> {
  const nodes = Array<'coteried'>(count).fill('coteried');
  const ids = nodes.map((_, i) => i + 1);
  // Each test ends with a stop of all nodes, which the last copy of a table in memory would hold up for 20 s.
  const plan: ClusterPlan = { quorum: ['handover_timeout: 2000'], ...rest, transport, nodes };
  const network = await Loopback.direct(ids, (node) => prefix?.(node, cluster.folder) ?? []);
  network.links = links;
  const cluster: Cluster = Cluster.create(plan, network);
  try {
    await boot(ids, 0).run(cluster);
    return cluster;
  } catch (error) {
    await dispose(cluster, true);
    throw error;
  }
}

/**
 * Ends a ring and checks that its clients have seen no error. After such an error, or if `failed` says that the test has failed,
 * the files stay.
 */
export async function endRing(cluster: Cluster, failed: boolean): Promise<void> {
  let keep = true;
  try {
    if (failed) return;
    cluster.mustBeRight();
    await cluster.mustHaveHeld();
    keep = false;
  } finally {
    await dispose(cluster, keep);
  }
}

async function dispose(cluster: Cluster, keep: boolean): Promise<void> {
  const folder = await cluster.dispose(keep);
  if (folder !== undefined) console.error(`See ${folder}`);
}
