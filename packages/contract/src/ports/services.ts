/*
 * What the reference engines provide to other plugins, beside `Votes` of quorum. None of it is deterministic: each node
 * has its own answers, at its own time. So a delivery must not let its state depend on them.
 */
import type { NodeId } from '../ring.js';
import type { DatabaseValue } from './database.js';
import { token } from './token.js';

/**
 * The keys below `cluster.`, which confdb keeps the same on all nodes. Follow them with `Database.track`. A change
 * rejects with a `ServiceError`. TRY_AGAIN: the node has no quorum, and nothing has changed. TIMEOUT: the change may or
 * may not last.
 */
export interface ClusterMap {
  /** Reads this node's copy. */
  get(key: string): DatabaseValue | undefined;
  /** Resolves when every member of the ring has the change. */
  set(key: string, value: DatabaseValue): Promise<void>;
  /** Resolves with whether the key has existed. */
  delete(key: string): Promise<boolean>;
  /**
   * Changes a key only if it has the expected value, and resolves with whether it had. Undefined stands for a missing
   * key.
   */
  exchange(
    key: string,
    expected: DatabaseValue | undefined,
    value: DatabaseValue | undefined,
  ): Promise<boolean>;
}
export const ClusterMap = token<ClusterMap>('@coterie/ClusterMap', '@coterie/engine-confdb');

/** A member of a process group. A plugin has the pid 0. */
export interface GroupProcess {
  readonly nodeId: NodeId;
  readonly pid: number;
}

export interface GroupListener {
  /** Gets each message, also the own ones, in the same order as all members. */
  message?(data: Uint8Array, from: GroupProcess): void;
  /** Gets the members after each change, at the same place in that order. */
  members?(members: readonly GroupProcess[]): void;
  /** The node has ended the membership, because cpg or the node stops. */
  ended?(reason: Error): void;
}

export interface ProcessGroupMember {
  /** @throws CoterieError after the end, for more than 1,047,552 bytes, and while 16 MiB wait to be sent */
  send(data: Uint8Array): void;
  /** Leaves after the messages that were sent. */
  leave(): void;
}

/** The process groups of cpg, which plugins share with programs. */
export interface ProcessGroups {
  /**
   * Joins a group as soon as the node is in a ring. The membership ends with the user's `Owner`.
   * @throws ServiceError EXIST if a plugin of this node is in that group already
   */
  join(group: string, listener: GroupListener): Promise<ProcessGroupMember>;
}
export const ProcessGroups = token<ProcessGroups>('@coterie/ProcessGroups', '@coterie/engine-cpg');

export interface HeldLock {
  /** The fencing token. Each later holder has a higher one. It grows when the ring changes, so read it at each use. */
  readonly fence: bigint;
  /** Aborts if the lock is lost, as it is with the quorum, and when its `Owner` ends. The work has to stop then. */
  readonly signal: AbortSignal;
}

/** The locks of the cluster, which plugins share with programs. */
export interface Locks {
  /**
   * Waits for a lock, runs `work`, and releases the lock when that has ended. It waits also while the node has no
   * quorum. Once the user's `Owner` ends, it gets no more locks, and only `signal` settles a request that waits.
   * @param options `signal` ends the waiting. The default `mode` is `exclusive`.
   */
  request<T>(
    name: string,
    work: (lock: HeldLock) => T | Promise<T>,
    options?: { readonly mode?: 'exclusive' | 'shared'; readonly signal?: AbortSignal },
  ): Promise<T>;
}
export const Locks = token<Locks>('@coterie/Locks', '@coterie/engine-locks');
