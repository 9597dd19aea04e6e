import type {
  AgreedTime,
  DurableStore,
  DurableStores,
  EngineIdentity,
  Logger,
  NodeId,
  Timer,
  Timers,
} from '@coterie/sdk';
import type { Durability, Keeper } from '@coterie/sdk/internal';
import type { Guard } from './guard.js';
import type { RingFollower } from './ring-follower.js';

export interface DurabilityPorts {
  readonly identity: EngineIdentity;
  readonly state: { readonly nodeId: NodeId };
  readonly guard: Guard;
  readonly timers: Timers;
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

  constructor(
    private readonly ports: DurabilityPorts,
    private readonly agreedTime: AgreedTime,
  ) {}

  get log(): Logger {
    return this.ports.guard.log;
  }

  get time(): number {
    return this.agreedTime.after(0);
  }

  timer(expire: () => void): Timer {
    return this.ports.timers.timer(expire);
  }

  keep(keeper: Keeper): DurableStore | undefined {
    const { identity, state, stores } = this.ports;
    this.keeper = keeper;
    const current = () => (this.ended ? undefined : keeper.current());
    return (this.store = stores()?.open(identity.name, state.nodeId, current));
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
