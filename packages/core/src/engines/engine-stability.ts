import type { Stability } from '@coterie/contract';
import type { Keeper } from '@coterie/contract/host';
import type { Instance } from './instance.js';
import type { RingFollower } from './ring-follower.js';

type Listener = Parameters<Stability['reached']>[0];

interface Waiter {
  readonly listener: Listener;
  /** Undefined if the waiter does not wait for disks. */
  readonly keeper: Keeper | undefined;
}

/**
 * The SDK's `Stability` for one instance of an engine. A message is stable when the members and the disks have
 * confirmed it on one and the same writable ring. So a new ring asks both again: a copy on a disk of the old epoch
 * ranks below the memory of a member that was cut off, and may lack the message (Ongaro and Ousterhout, In Search of an
 * Understandable Consensus Algorithm, figure 8).
 */
export class EngineStability implements Stability, RingFollower {
  /** The waiters, in the order of their messages. */
  private readonly waiters = new Set<Waiter>();
  /** Counts the rings, so that confirmations of an earlier one are ignored. */
  private ring = 0;
  /** Whether the request for confirmations is deferred until the members have decided whether this ring is writable. */
  private deferred = false;
  /**
   * Whether all synchronisations since the last complete one have kept this node's state. Undefined if none has agreed
   * on a state.
   */
  private kept: boolean | undefined;

  constructor(private readonly instance: Instance) {}

  reached(listener: Listener, options?: { readonly durable: boolean }): void {
    const { participation, cluster } = this.instance;
    const waiter = { listener, keeper: options?.durable === false ? undefined : participation.keeper };
    this.waiters.add(waiter);
    this.deferred ||= cluster.synchronising || cluster.undecided;
    if (!this.deferred) this.confirm(waiter);
  }

  agreed(kept: boolean): void {
    this.kept = this.kept !== false && kept;
  }

  viewChanged(): void {
    this.ring++;
    this.deferred = true;
  }

  synchronised(): void {
    const { kept } = this;
    this.kept = undefined;
    if (kept !== true) for (const waiter of [...this.waiters]) this.settle(waiter, false);
    this.judged();
  }

  judged(): void {
    const { cluster, stable } = this.instance;
    if (!this.deferred || cluster.synchronising || cluster.undecided) return;
    this.deferred = false;
    for (const waiter of [...this.waiters]) {
      if (cluster.quorate) this.confirm(waiter);
      else this.settle(waiter, false);
    }
    // Outside a delivery, the last message may be stable already.
    stable.release();
  }

  end(): void {
    this.waiters.clear();
  }

  private confirm(waiter: Waiter): void {
    const { ring } = this;
    let missing = waiter.keeper === undefined ? 1 : 2;
    const confirmed = (): void => {
      if (ring === this.ring && --missing === 0) this.settle(waiter, this.instance.cluster.quorate);
    };
    // The callback gets false only when the ring has ended.
    this.instance.stable.wait((stable) => stable && confirmed());
    waiter.keeper?.stored((stored) => (stored ? confirmed() : this.settle(waiter, false)));
  }

  private settle(waiter: Waiter, stable: boolean): void {
    if (this.waiters.delete(waiter))
      this.instance.guard.runLocal('a listener of stability', () => waiter.listener(stable), undefined);
  }
}
