import type { AgreedTime, DurableStore, DurableStores, Logger, NodeId, Timer, Timers } from '@coterie/sdk';
import type { Durability, Keeper } from '@coterie/sdk/internal';
import type { Guard } from './guard.js';
import type { RingFollower } from './ring-follower.js';

export interface DurabilityPorts {
  readonly name: string;
  readonly node: NodeId;
  readonly guard: Guard;
  readonly timers: Timers;
  readonly time: AgreedTime;
  /** Undefined: no plugin provides them. */
  stores(): DurableStores | undefined;
}

/** The SDK's `Durability` for one instance of an engine. */
export class EngineDurability implements Durability, RingFollower {
  /** Undefined: the engine has no durable state. */
  keeper: Keeper | undefined;
  private store: DurableStore | undefined;
  private ended = false;
  private interrupt: (() => void) | undefined;

  constructor(private readonly ports: DurabilityPorts) {}

  get log(): Logger {
    return this.ports.guard.log;
  }

  get time(): number {
    return this.ports.time.after(0);
  }

  timer(expire: () => void): Timer {
    return this.ports.timers.timer(expire);
  }

  keep(keeper: Keeper): DurableStore | undefined {
    const { name, node, stores } = this.ports;
    this.keeper = keeper;
    return (this.store = stores()?.open(name, node, () => (this.ended ? undefined : keeper.current())));
  }

  run(step: () => void): void {
    if (!this.ended) this.ports.guard.runReplicated('storing the state', step, undefined);
  }

  loadStore(): Promise<void> | undefined {
    const loading = this.keeper?.load();
    return loading && Promise.race([loading, new Promise<void>((resolve) => (this.interrupt = resolve))]);
  }

  closeStore(): Promise<void> | undefined {
    return this.store?.close();
  }

  end(): void {
    this.ended = true;
    this.interrupt?.();
  }
}
