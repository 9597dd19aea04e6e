import type { NodeId } from '../ring.js';
import type { Timer } from './runtime.js';

/** Whether an engine's state accepts writes on the current ring. */
export interface CustodyVerdict {
  /** `pending`: the members are about to decide, so requests wait. `waiting`: writes are refused, for the `reason`. */
  readonly kind: 'writable' | 'pending' | 'waiting';
  readonly reason: string;
  /** Set if only other nodes or an operator can end the wait. */
  readonly code?: 'absentNodes' | 'lostFiles' | 'conflict';
  /** A description of what a force would do. */
  readonly force?: string;
  /** Why this node is not ready, although the state is writable. Unlike the `kind`, it may differ between members. */
  readonly unready?: string;
  /** The voters on which the members have agreed. */
  readonly voters: readonly NodeId[];
}

/** The callbacks through which the executive drives an engine's epoch protocol. */
export interface Custodian {
  /** Called when a synchronisation has ended, or the provider's verdict or the nodelist may have changed. */
  changed(): void;
  /** Called when an operator forces this ring to accept writes with the state that it has. */
  force(): void;
  /** Called when the node wants to leave, and repeatedly until it returns true or the hand-over times out. */
  handOver(): boolean;
  /** The voters that this node knows. Earlier releases of the SDK lack this and the following properties. */
  readonly voters?: readonly NodeId[];
  /** Whether this node has its vote. It lacks it until it is admitted, as after a restart without a folder. */
  readonly votes?: boolean;
  /** Whether the state is unused, so that the node's readiness does not depend on it. */
  readonly dormant?: boolean;
  /** Whether this node knows of a durable write to the state. */
  readonly durable?: boolean;
  /** Returns the state of a node that has left its ring, for the `import` of its successor in the same process. */
  export?(): unknown;
  import?(state: unknown): void;
  /** Called for each new ring, with the members that come from this node's previous one. */
  stayedWith?(nodes: readonly NodeId[]): void;
}

/**
 * The members of the current ring that do not run an engine. A member in none of the lists has neither the engine nor
 * its files.
 */
export interface Peers {
  /** The members that have only corosync's services. */
  readonly corosync: readonly NodeId[];
  /** The members that have the engine or its files, but do not run it. */
  readonly suspended: readonly NodeId[];
  /** The members from which an operator has deliberately removed the engine. */
  readonly retired: readonly NodeId[];
}

/** The executive's operations for a state that conflicts with others or may have lost writes. */
export interface Recovery {
  /** The members that do not run the engine. Undefined if a member runs it with the rules of an earlier release. */
  readonly peers: Peers | undefined;
  /** Whether this node's state survives its leaving, through `Custodian.export`. */
  readonly carriesOver: boolean;
  /** Suspends the engine, which then takes part only in synchronisations. Pass undefined to resume it. */
  exclude(reason: string | undefined): void;
  /** Replaces this instance of the engine with a new one. */
  restart(reason: string): void;
  /** Reports that this node discards a durable state, and saves it in the file `backup`. */
  setAside(reason: string, backup: string): void;
}

/**
 * The executive's port for an engine's epoch protocol: the voters, the quorum, the hard state file, and whether the
 * engine may accept writes. With it, `replicate` and `replicateEntries` decide whether a ring has the latest state.
 * Engines do not use it.
 */
export interface Custody {
  /** The operations for conflicts and lost writes. Undefined if the executive is from an earlier release. */
  readonly recovery?: Recovery | undefined;
  /** The nodes of this node's nodelist that have votes, in ascending order. */
  readonly listed: readonly NodeId[];
  /** The members of the current ring that run the engine. */
  readonly speakers: readonly NodeId[];
  /**
   * Whether messages are delivered in a regular configuration: false from a transitional one until the next ring is
   * synchronised. Undefined in an earlier release.
   */
  readonly regular?: boolean;
  /** Whether the quorum provider finds the current ring quorate. */
  readonly quorate: boolean;
  /**
   * Whether the provider requires a majority of the listed nodes. It may accept fewer with `two_node` or a quorum
   * device, for example.
   */
  readonly byMajority: boolean;
  /** Whether what {@link save} stores is lost when the process ends. */
  readonly volatile: boolean;
  /**
   * The nodes that were seen with the engine, may still have its state, and do not run it on this ring. Undefined if
   * the engine was never seen, and once this node knows its voters.
   */
  readonly founders?: readonly NodeId[] | undefined;
  /**
   * Whether all replicas that discovery still lists are on the current ring, so that no other can have a state. Undefined
   * if the nodelist does not come from discovery, because an unlisted node may then still run.
   */
  readonly allPresent?: boolean | undefined;
  /** How long a majority without any state waits for the other nodes, in milliseconds. May be Infinity. */
  readonly foundingTimeout: number;
  /** Milliseconds since the Unix epoch. */
  wall(): number;
  /** A random number from 1 to 2^32 - 1. */
  nonce(): number;
  timer(expire: () => void): Timer;
  /** Returns the hard state that was saved last, or undefined if there is none or it cannot be read. */
  load(): Uint8Array | undefined;
  /** Replaces the hard state file in the background, and calls `then` with whether it reached the disk. */
  save(bytes: Uint8Array, then: (saved: boolean) => void): void;
  /**
   * Registers the engine's callbacks. From now on its `Cluster.quorate` is true only after the verdict `writable` for
   * the current ring.
   */
  follow(custodian: Custodian): void;
  /**
   * Delays the node's leave until `mayLeave` returns true. A state without epochs uses this instead of
   * `Custodian.handOver`. Undefined in an earlier release.
   */
  delayLeave?(mayLeave: () => boolean): void;
  tell(verdict: CustodyVerdict): void;
  /** Reports that the ring continues without the latest state. */
  lost(reason: string): void;
  /**
   * Reports that this node replaces a state that may have acknowledged writes. If there is a folder for a backup,
   * `copy` is read incrementally.
   */
  discarded(reason: string, copy: Iterable<Uint8Array>): void;
}
