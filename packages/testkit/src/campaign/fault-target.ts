import type { SimulatedCluster } from '../simulation/cluster.js';
import type { KeyChanges } from './key-changes.js';
import type { Workload } from './workload.js';

/** The cluster that faults strike, the programs that use it, and the settings that time limits depend on. */
export interface FaultTarget {
  readonly world: SimulatedCluster;
  readonly workload: Workload;
  /** The encryption keys. Undefined if the transport has none. */
  readonly keys?: KeyChanges | undefined;
  /** The initial token timeout in milliseconds. */
  readonly token: number;
  /** Milliseconds over which nodes spread their joins; default 0. */
  readonly sendJoin?: number;
  /** Packets that all nodes together may send in one rotation of the token; default 50. */
  readonly windowSize?: number;
  /** Whether the nodes have `totem.quarantine`. */
  readonly hasQuarantine?: boolean;
  /** The number of links of each node. Undefined if the transport has no sockets. */
  readonly links?: number | undefined;
}
