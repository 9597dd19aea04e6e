import type { NodeId } from '../ring.js';
import type { SyncDelivery, Synchroniser } from '../ports/cluster.js';
import type { DiskHealth, DurableState } from './durable-state.js';

export interface ReplicationOptions {
  /**
   * Whether the state survives a stop of all nodes. Each node keeps it in its state folder, and `Stability.reached`
   * reports when a change is on the disks of a majority. Requires a store plugin such as `@coterie/store-leveldb`, a
   * service number of 64 or more, and, on several nodes, a quorum provider or `merge`. Default false. See
   * docs/reference/durable.md.
   */
  readonly durable?: boolean;
  /**
   * Whether the state matters only to connected programs, as locks do. After a restart, a majority then starts empty
   * once `quorum.founding_timeout` has passed, instead of waiting for absent nodes that may still have the state.
   * Default false.
   */
  readonly ephemeral?: boolean;
  /**
   * Set this for a state that many clusters never write to. Until the first write, a node's readiness does not depend
   * on it. Default false.
   */
  readonly onDemand?: boolean;
  /**
   * Whether members compare digests of the state and report divergence. Default true; pass false for a state that may
   * differ. You can also pass a function that returns the live state as plain data, in the same order on all members. A
   * bounded sample of it is then compared, and nothing is encoded.
   */
  readonly compare?: boolean | (() => unknown);
}

export interface StateSynchroniser extends Synchroniser {
  /**
   * The health of the members' disks, if the state is durable. Refuse changes while it is `failing`, because none would
   * be acknowledged.
   */
  readonly disks?: DiskHealth;
  /**
   * Call this in a delivery handler if no program relies on what the message changes, as with the end of a session. Two
   * sides of a partition that differ only by such messages merge without an operator.
   */
  housekeeping?(): void;
}

/** Wraps a synchroniser so that `durable` persists its state. */
export function durably<T>(
  inner: Required<Omit<StateSynchroniser, 'disks'>>,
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
