import type { NodeId } from '../ring.js';
import type { Timer } from './runtime.js';

/** Whether the state of an engine accepts writes on the present ring. */
export interface CustodyVerdict {
  /** `pending`: the members are about to decide, so requests wait. `waiting`: writes are refused, for the `reason`. */
  readonly kind: 'writable' | 'pending' | 'waiting';
  readonly reason: string;
  /** Set if only other nodes or an operator can end the wait. */
  readonly code?: 'absentNodes' | 'lostFiles' | 'conflict';
  /** What a force would do. */
  readonly force?: string;
  /** Why this node is not ready, although the state is writable. Unlike the `kind`, it may differ between members. */
  readonly unready?: string;
  /** The voters on which the members have agreed. */
  readonly voters: readonly NodeId[];
}

/** What the executive tells the replication of an engine. */
export interface Custodian {
  /** The synchronisation has ended, or the provider's verdict or the nodelist may have changed. */
  changed(): void;
  /** An operator wants this ring to accept writes with the state that it has. */
  force(): void;
  /** The node wants to leave. Called again until it returns true, or the hand-over times out. */
  handOver(): boolean;
  /** The voters that this node knows. This and the rest are undefined in the SDK of an earlier release. */
  readonly voters?: readonly NodeId[];
  /** True: the state is not in use, so the readiness of the node does not depend on it. */
  readonly dormant?: boolean;
  /** The state of a node that has left its ring, for the `import` of the node that follows it in the same process. */
  export?(): unknown;
  import?(state: unknown): void;
}

/** The members of the present ring that do not run an engine. Those in none of the lists have nothing of it. */
export interface Peers {
  /** They have corosync's services only. */
  readonly corosync: readonly NodeId[];
  /** They have the engine or its files. */
  readonly suspended: readonly NodeId[];
  /** An operator has removed it there on purpose. */
  readonly retired: readonly NodeId[];
}

/** What the executive does for a state that is in doubt. */
export interface Recovery {
  /** Undefined: a member runs the engine with the rules of an earlier release. */
  readonly peers: Peers | undefined;
  /** True: the state of this node outlives its leaving, through `Custodian.export`. */
  readonly carriesOver: boolean;
  /** Suspends the engine, which then only takes part in synchronisations. Undefined ends that. */
  exclude(reason: string | undefined): void;
  /** Replaces this instance of the engine with a new one. */
  restart(reason: string): void;
  /** This node gives up a durable state, which goes to the file `backup`. */
  setAside(reason: string, backup: string): void;
}

/** What `replicate` and `replicateEntries` need of the executive to decide whether a ring has the latest state. Engines do not use it. */
export interface Custody {
  /** Undefined: the executive is of an earlier release. */
  readonly recovery?: Recovery | undefined;
  /** The nodes of this node's nodelist that have votes, in ascending order. */
  readonly listed: readonly NodeId[];
  /** The members of the present ring that run the engine. */
  readonly speakers: readonly NodeId[];
  /** False from a transitional configuration until the next ring is synchronised. Undefined in an earlier release. */
  readonly regular?: boolean;
  /** The verdict of the quorum provider about the present ring. */
  readonly quorate: boolean;
  /** True: the provider requires a majority of the listed nodes. False: it may accept fewer, as with `two_node` or a quorum device. */
  readonly byMajority: boolean;
  /** True: what {@link save} stores ends with the process. */
  readonly volatile: boolean;
  /** Milliseconds that a majority without any state waits for the other nodes. May be Infinity. */
  readonly foundingTimeout: number;
  /** Milliseconds since the Unix epoch. */
  wall(): number;
  /** A random number from 1 to 2^32 - 1. */
  nonce(): number;
  timer(expire: () => void): Timer;
  /** What was saved last. Undefined: nothing, or it cannot be read. */
  load(): Uint8Array | undefined;
  /** Replaces a small file in the background, and tells whether it is on the disk. */
  save(bytes: Uint8Array, then: (saved: boolean) => void): void;
  /** From now on `Cluster.quorate` of the engine is true only after the verdict `writable` about the present ring. */
  follow(custodian: Custodian): void;
  /** For a state without epochs, in place of `Custodian.handOver`. Undefined in an earlier release. */
  delayLeave?(mayLeave: () => boolean): void;
  tell(verdict: CustodyVerdict): void;
  /** The ring goes on without the latest state. */
  lost(reason: string): void;
  /** This node replaces a state that may have acknowledged writes. `copy` is read step by step, if there is a folder for it. */
  discarded(reason: string, copy: Iterable<Uint8Array>): void;
}
