import type { NodeId } from '../ring.js';
import type { SyncDelivery, Synchroniser } from '../ports/cluster.js';
import type { DiskHealth, DurableState } from './durable-state.js';

/** The options of `replicate` and `replicateEntries`. */
export interface ReplicationOptions {
  /**
   * Whether the state survives a stop of all nodes. Each node stores the state in its state folder, and
   * `Stability.reached` reports when a majority has a change on disk. Defaults to false.
   *
   * Durable state requires a store plugin such as `@coterie/store-leveldb` and a service number of 64 or higher. See
   * docs/reference/durable.md.
   */
  readonly durable?: boolean;
  /**
   * Whether the state matters only to the programs that are currently connected, as locks do. If so, a majority that
   * has restarted begins with an empty state once `quorum.founding_timeout` has passed, instead of waiting for absent
   * nodes that may still hold the state. Defaults to false.
   */
  readonly ephemeral?: boolean;
  /**
   * Set this for a state that many clusters never write to. Until the first write, a node's readiness does not depend
   * on it. Default false.
   */
  readonly onDemand?: boolean;
  /**
   * Whether the members compare digests of their states and report any divergence. Defaults to true. Pass false if the
   * state is allowed to differ between members.
   *
   * You can also pass a function that returns the live state as plain data, in the same order on all members. The
   * members then compare a bounded sample of that data, and do not encode the state.
   */
  readonly compare?: boolean | (() => unknown);
}

/** The synchroniser that `replicate` and `replicateEntries` return. */
export interface StateSynchroniser extends Synchroniser {
  /**
   * The health of the members' disks, if the state is durable. Refuse changes while it is `failing`, because no change
   * could be acknowledged.
   */
  readonly disks?: DiskHealth;
  /** Identifies all states that descend from the same empty state. Only `replicateEntries` provides it. */
  readonly history?: string | undefined;
  /** Changes with each force within a history. Only `replicateEntries` provides it. */
  readonly generation?: number | undefined;
  /**
   * Marks the message that is being delivered as housekeeping. Call it in a delivery handler if no program relies on
   * the change that the message makes, as with the end of a session. If the two sides of a partition differ only by
   * such messages, they merge without an operator's help.
   */
  housekeeping?(): void;
}

/** Wraps a synchroniser so that `durable` persists its state. */
export function durably<T>(
  inner: Required<Omit<StateSynchroniser, 'disks' | 'history' | 'generation'>> &
    Pick<StateSynchroniser, 'history' | 'generation'>,
  durable: DurableState<T>,
): StateSynchroniser {
  let ring = { representative: 0, sequence: 0 };
  // Any of these messages may make the ring writable, or complete this node's state.
  const followed = inner.deliveries.map(({ fn, codec, deliver }): SyncDelivery => ({
    fn,
    codec,
    deliver: (message: unknown, from: NodeId) => {
      deliver(message, from);
      durable.proceed();
    },
  }));
  return {
    get disks() {
      return durable.health;
    },
    get history() {
      return inner.history;
    },
    get generation() {
      return inner.generation;
    },
    deliveries: [...followed, ...durable.reports.deliveries],
    connect: (cluster) => {
      inner.connect(cluster);
      durable.connect(cluster);
    },
    delivered: () => {
      inner.delivered();
      durable.delivered();
    },
    housekeeping: () => inner.housekeeping(),
    init: (view) => {
      ring = view.ring;
      durable.init();
      inner.init(view);
    },
    process: () => inner.process(),
    activate: () => {
      inner.activate();
      durable.activate(ring);
    },
    abort: () => inner.abort(),
  };
}
