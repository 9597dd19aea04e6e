/*
 * What the reference engines provide to other plugins, beside `Votes` of quorum. None of it is deterministic: each node
 * has its own answers, at its own time. So a delivery must not let its state depend on them.
 */
import type { NodeId } from '../ring.js';
import type { DatabaseValue } from './database.js';
import { token } from './token.js';

/**
 * The cluster map: the database keys that begin with `cluster.`, which the confdb engine keeps the same on all nodes.
 * Use `Database.track` to watch them.
 *
 * If a change fails, its promise rejects with a `ServiceError`. TRY_AGAIN means that the node has no quorum and nothing
 * has changed. TIMEOUT means that the change may or may not persist.
 */
export interface ClusterMap {
  /** Returns the value of a key from this node's copy of the map. */
  get(key: string): DatabaseValue | undefined;
  /** Sets a key. Resolves when every ring member has received the change. */
  set(key: string, value: DatabaseValue): Promise<void>;
  /** Deletes a key. Resolves with whether the key existed. */
  delete(key: string): Promise<boolean>;
  /**
   * Changes a key only if its current value equals `expected`, and resolves with whether it did. In both `expected` and
   * `value`, undefined represents a missing key.
   */
  exchange(
    key: string,
    expected: DatabaseValue | undefined,
    value: DatabaseValue | undefined,
  ): Promise<boolean>;
}
export const ClusterMap = token<ClusterMap>('@coterie/ClusterMap', '@coterie/engine-confdb');

/** A member of a process group. If the member is a plugin, its `pid` is 0. */
export interface GroupProcess {
  readonly nodeId: NodeId;
  readonly pid: number;
}

/** The callbacks that receive the messages and membership changes of a process group. */
export interface GroupListener {
  /**
   * Called for each message, including this member's own messages. All members of the group receive the messages in the
   * same order.
   */
  message?(data: Uint8Array, from: GroupProcess): void;
  /**
   * Called with the group's members after each membership change. All members see the change at the same point in the
   * order of messages.
   */
  members?(members: readonly GroupProcess[]): void;
  /** Called when the node has ended the membership, because the cpg engine or the node is stopping. */
  ended?(reason: Error): void;
}

/** A plugin's membership in a process group. */
export interface ProcessGroupMember {
  /**
   * Sends a message to the group.
   * @throws CoterieError if the membership has ended, if the message is larger than 1,047,552 bytes, or if 16 MiB are
   * already waiting to be sent
   */
  send(data: Uint8Array): void;
  /** Leaves the group. The leave takes effect after the messages that this member has already sent. */
  leave(): void;
}

/** Gives plugins access to the process groups of the cpg engine. Plugins and programs can join the same groups. */
export interface ProcessGroups {
  /**
   * Joins a group as soon as the node is in a ring. The membership ends when the caller's `Owner` ends.
   * @throws ServiceError EXIST if a plugin of this node is already a member of the group
   */
  join(group: string, listener: GroupListener): Promise<ProcessGroupMember>;
}
export const ProcessGroups = token<ProcessGroups>('@coterie/ProcessGroups', '@coterie/engine-cpg');

/** A cluster-wide lock that a plugin currently holds. */
export interface HeldLock {
  /**
   * The fencing token. Every later holder of the lock receives a higher token. The token also increases when the ring
   * changes, so read it each time you use it.
   */
  readonly fence: bigint;
  /**
   * Aborts when the lock is lost, for example because the node has lost quorum, or when the holder's `Owner` ends. The
   * work must then stop.
   */
  readonly signal: AbortSignal;
}

/** Gives plugins access to the cluster's locks. Plugins and programs compete for the same locks. */
export interface Locks {
  /**
   * Waits for a lock, runs `work`, and releases the lock when `work` has finished. The request also waits while the
   * node has no quorum. Once the caller's `Owner` ends, no more locks are granted to it, and a waiting request settles
   * only if `signal` aborts.
   * @param options `signal` cancels the wait. `mode` defaults to `exclusive`.
   */
  request<T>(
    name: string,
    work: (lock: HeldLock) => T | Promise<T>,
    options?: { readonly mode?: 'exclusive' | 'shared'; readonly signal?: AbortSignal },
  ): Promise<T>;
}
export const Locks = token<Locks>('@coterie/Locks', '@coterie/engine-locks');
