import type { NodeId } from '../ring.js';
import type { Agreement } from './cluster.js';
import type { Timer } from './runtime.js';

/** Whether the state of an engine accepts writes on the present ring. */
export interface CustodyVerdict {
  /** `pending`: the members are about to decide, so requests wait. `waiting`: writes are refused, for the `reason`. */
  readonly kind: 'writable' | 'pending' | 'waiting';
  readonly reason: string;
  /** `absentNodes`: only other nodes, or `coterie force`, can end the wait. */
  readonly code?: 'absentNodes';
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
}

/** The `Agreement` that the executive offers. */
export interface CustodialAgreement extends Agreement {
  /** Undefined: there is no quorum provider, or the executive is of an earlier release. */
  readonly custody?: Custody | undefined;
}

/** What `replicate` and `replicateEntries` need of the executive to decide whether a ring has the latest state. Engines do not use it. */
export interface Custody {
  /** The nodes of this node's nodelist that have votes, in ascending order. */
  readonly listed: readonly NodeId[];
  /** The members of the present ring that run the engine. */
  readonly speakers: readonly NodeId[];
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
  tell(verdict: CustodyVerdict): void;
  /** The ring goes on without the latest state. */
  lost(reason: string): void;
  /** This node replaces a state that may have acknowledged writes. `copy` is read step by step, if there is a folder for it. */
  discarded(reason: string, copy: Iterable<Uint8Array>): void;
}
