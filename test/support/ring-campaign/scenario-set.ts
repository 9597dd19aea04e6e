import type { SmallCluster } from './small-cluster.js';

/** The systematic schedules of one scenario; their names begin with its name. */
export interface ScenarioSet {
  readonly name: string;
  /** The schedules for a cluster of this size, each by the last part of its name. */
  variants(nodes: number): Iterable<string> | AsyncIterable<string>;
  /** Runs one schedule on a new cluster, up to its last fault. Returns false if there is no such variant. */
  play(cluster: SmallCluster, variant: string): Promise<boolean>;
}
