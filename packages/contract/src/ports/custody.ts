import type { NodeId } from '../ring.js';
import type { Timer } from './runtime.js';

/** Whether an engine's state accepts writes on the current ring. */
export interface CustodyVerdict {
  /**
   * Whether writes are accepted:
   * - `writable`: the state accepts writes.
   * - `pending`: the members are about to decide, so requests wait.
   * - `waiting`: writes are refused, and `reason` explains why.
   */
  readonly kind: 'writable' | 'pending' | 'waiting';
  readonly reason: string;
  /** Why the state is waiting. It is set only if the wait cannot end without other nodes or an operator. */
  readonly code?: 'absentNodes' | 'lostFiles' | 'conflict';
  /** Whether no member knows of a write to the state, and the founding timeout can still end the wait. */
  readonly unused?: boolean;
  /** Describes what would happen if an operator forced the engine to continue. */
  readonly force?: string;
  /**
   * The reason why this node is not ready even though the state is writable. Unlike `kind`, it may differ between
   * members.
   */
  readonly unready?: string;
  /** The voters on which the members have agreed. */
  readonly voters: readonly NodeId[];
}

/** The callbacks through which the executive drives an engine's epoch protocol. */
export interface Custodian {
  /**
   * Called when a synchronisation has ended, or when the quorum provider's verdict or the nodelist may have changed.
   */
  changed(): void;
  /** Called when an operator forces this ring to accept writes with the state that its members hold. */
  force(): void;
  /**
   * Called when the node wants to leave. It is called repeatedly until it returns true or the hand-over of the state
   * times out.
   */
  handOver(): boolean;
  /** The voters that this node knows of. */
  readonly voters: readonly NodeId[];
  /**
   * Whether this node currently has a vote. A node has no vote until the other voters admit it, for example after it
   * has restarted without a state folder.
   */
  readonly votes: boolean;
  /** Whether the state is unused. If so, the node's readiness does not depend on the state. */
  readonly dormant: boolean;
  /** Whether this node knows of a durable write to the state. */
  readonly durable: boolean;
  /**
   * Returns the state of a node that has left its ring. The node that replaces it in the same process receives the
   * result through `import`.
   */
  export(): unknown;
  import(state: unknown): void;
  /** Called for each new ring, with the members that come from this node's previous ring. */
  stayedWith(nodes: readonly NodeId[]): void;
}

/**
 * The members of the current ring that do not run an engine, grouped by reason. If such a member appears in none of the
 * lists, it has neither the engine nor the engine's files.
 */
export interface Peers {
  /** The members that run only corosync's services. */
  readonly corosync: readonly NodeId[];
  /** The members on which the engine is installed or its files exist, but which do not run it. */
  readonly suspended: readonly NodeId[];
  /** The members from which an operator has deliberately removed the engine. */
  readonly retired: readonly NodeId[];
}

/**
 * The operations that the executive offers for a state that conflicts with other nodes' states, or that may have lost
 * writes.
 */
export interface Recovery {
  /**
   * The members that do not run the engine. Undefined if any member runs the engine without epochs,
   * because it has no quorum provider or merges the state.
   */
  readonly peers: Peers | undefined;
  /** Whether this node's state is preserved through `Custodian.export` when the node leaves the ring. */
  readonly carriesOver: boolean;
  /**
   * Suspends the engine for the given reason, so that it takes part only in synchronisation. Pass undefined to resume
   * the engine.
   */
  exclude(reason: string | undefined): void;
  /** Replaces this instance of the engine with a new one. */
  restart(reason: string): void;
  /** Reports that this node is discarding a durable state and saving a copy of it in the file `backup`. */
  setAside(reason: string, backup: string): void;
}

/**
 * The executive's port for an engine's epoch protocol. `replicate` and `replicateEntries` use it to decide whether a
 * ring holds the latest state. It covers the voters, the quorum, the file in which the protocol persists its own data
 * (the hard state), and the verdict on whether the engine may accept writes. Engines do not use this port directly.
 */
export interface Custody {
  /** The operations for conflicts and lost writes. */
  readonly recovery: Recovery;
  /** The ids of the nodes that have votes according to this node's nodelist, in ascending order. */
  readonly listed: readonly NodeId[];
  /** The members of the current ring that run the engine. */
  readonly speakers: readonly NodeId[];
  /**
   * Whether messages are currently delivered in a regular configuration. It is false from the start of a transitional
   * configuration until the next ring has synchronised.
   */
  readonly regular: boolean;
  /** Whether the quorum provider considers the current ring quorate. */
  readonly quorate: boolean;
  /**
   * Whether the quorum provider requires a majority of the listed nodes. A provider may accept fewer nodes, for example
   * with `two_node` or a quorum device.
   */
  readonly byMajority: boolean;
  /** Whether the data that {@link save} stores is lost when the process ends. */
  readonly volatile: boolean;
  /**
   * The nodes that have been seen running the engine and may still hold its state, but that do not run it on the
   * current ring. Undefined if no node has ever been seen running the engine, or if this node already knows the
   * engine's voters.
   */
  readonly founders?: readonly NodeId[] | undefined;
  /**
   * Whether all replicas that discovery still lists are in the current ring, in which case no other replica can hold a
   * state. Undefined if the nodelist does not come from discovery, because an unlisted node may then still be running.
   */
  readonly allPresent?: boolean | undefined;
  /**
   * The time in milliseconds for which a majority that holds no state waits for the other nodes. It may be Infinity.
   */
  readonly foundingTimeout: number;
  /** Returns the wall-clock time in milliseconds since the Unix epoch. */
  wall(): number;
  /** Returns a random integer from 1 to 2^32 - 1. */
  nonce(): number;
  timer(expire: () => void): Timer;
  /** Returns the hard state that was saved last, or undefined if there is none or it cannot be read. */
  load(): Uint8Array | undefined;
  /**
   * Replaces the hard state file in the background. Afterwards, it calls `then` with true if the file has reached the
   * disk, and with false if it has not.
   */
  save(bytes: Uint8Array, then: (saved: boolean) => void): void;
  /**
   * Registers the engine's callbacks. From then on, the engine's `Cluster.quorate` is true only after the verdict
   * `writable` has been reported for the current ring.
   */
  follow(custodian: Custodian): void;
  /**
   * Keeps the node from leaving until `mayLeave` returns true. A state without epochs uses this method instead of
   * `Custodian.handOver`.
   */
  delayLeave(mayLeave: () => boolean): void;
  tell(verdict: CustodyVerdict): void;
  /** Reports that the ring continues without the latest state. */
  lost(reason: string): void;
  /**
   * Reports that this node is replacing a state that may contain acknowledged writes. If the node has a folder for a
   * backup, the executive reads `copy` incrementally to write the backup.
   */
  discarded(reason: string, copy: Iterable<Uint8Array>): void;
}
