import type { NodeId } from '../ring.js';
import type { SyncDelivery, Synchroniser } from '../ports/cluster.js';
import type { DiskHealth, DurableState } from './durable-state.js';

export interface ReplicationOptions {
  /**
   * True: the state survives a stop of all nodes. Each node keeps it in its state folder, and `Stability.reached` tells when a
   * change is on the disks of a majority. That needs a plugin with stores, such as `@coterie/store-leveldb`, a service number from
   * 64 on, and on several nodes a quorum provider or `merge`. See docs/durable.md.
   */
  readonly durable?: boolean;
  /**
   * True: the state is of use only to programs that are connected, as locks are. After a restart, a majority then begins empty
   * when `quorum.founding_timeout` has passed, instead of waiting for absent nodes that may still have it.
   */
  readonly ephemeral?: boolean;
  /** True: many clusters never write to this state. Until one does, its nodes are ready without waiting for it. */
  readonly onDemand?: boolean;
  /**
   * Members compare digests of the state, and report a difference. False: they do not, for a state that may differ. A
   * function returns the live state as plain data that has the same order on all members: a bounded sample of it is then
   * compared, and nothing is encoded.
   */
  readonly compare?: boolean | (() => unknown);
}

export interface StateSynchroniser extends Synchroniser {
  /** For durable state. Refuse changes while it is `failing`, because none would be acknowledged. */
  readonly disks?: DiskHealth;
  /**
   * In a delivery handler: no program relies on what this message changes, as with the end of a session. Two
   * sides of a partition that differ only by such messages merge without an operator.
   */
  housekeeping?(): void;
}

/** Lets a durable state follow a replication. */
export function durably<T>(
  inner: Required<Omit<StateSynchroniser, 'disks'>>,
  durable: DurableState<T>,
): StateSynchroniser {
  let ring = { representative: 0, sequence: 0 };
  // Any of these messages may make the ring writable, or this node complete.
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
