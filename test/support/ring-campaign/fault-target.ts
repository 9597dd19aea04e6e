import type { SimulatedCluster } from '@coterie/testkit';
import type { KeyChanges } from './key-changes.js';
import type { Workload } from './workload.js';

/**
 * Everything that is needed to inject faults: the cluster, the programs that use it, and the settings from which time
 * limits are calculated.
 */
export interface FaultTarget {
  readonly world: SimulatedCluster;
  readonly workload: Workload;
  /** Manages the encryption keys. It is undefined if the transport does not use keys. */
  readonly keys?: KeyChanges | undefined;
  /** The initial token timeout in milliseconds. */
  readonly token: number;
  /** The time in milliseconds over which the nodes spread their join messages (`totem.send_join`). Default 0. */
  readonly sendJoin?: number;
  /** The number of packets that all nodes together may send in one rotation of the token. Default 50. */
  readonly windowSize?: number;
  /** Whether `totem.quarantine` is enabled on the nodes. */
  readonly hasQuarantine?: boolean;
  /** The number of links of each node. Undefined if the transport has no sockets. */
  readonly links?: number | undefined;
}
