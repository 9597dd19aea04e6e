import { DurableStores, type AgreedTime, type DurableStore, type Logger, type Timer } from '@coterie/sdk';
import type { Durability, Keeper } from '@coterie/sdk/internal';
import type { Instance } from './instance.js';
import type { RingFollower } from './ring-follower.js';

/** The SDK's `Durability` for one instance of an engine. */
export class EngineDurability implements Durability, RingFollower {
  private store: DurableStore | undefined;
  private ended = false;
  private interrupt: (() => void) | undefined;

  constructor(
    private readonly instance: Instance,
    private readonly agreedTime: AgreedTime,
  ) {}

  get log(): Logger {
    return this.instance.guard.log;
  }

  get time(): number {
    return this.agreedTime.after(0);
  }

  timer(expire: () => void): Timer {
    return this.instance.timers.timer(expire);
  }

  keep(keeper: Keeper): DurableStore | undefined {
    const { identity, state, containers, participation } = this.instance;
    participation.keeper = keeper;
    const current = () => (this.ended ? undefined : keeper.current());
    return (this.store = containers.provided(DurableStores)?.open(identity.name, state.nodeId, current));
  }

  run(step: () => void): void {
    if (!this.ended) this.instance.guard.runReplicated('storing the state', step, undefined);
  }

  loadStore(): Promise<void> | undefined {
    const loading = this.instance.participation.keeper?.load();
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
