import {
  DurableStores,
  sameRing,
  type AgreedTime,
  type DurableStore,
  type Logger,
  type RingId,
  type Stability,
  type Timer,
} from '@coterie/contract';
import type { Durability, Keeper } from '@coterie/contract/host';
import type { Instance } from './instance.js';
import type { RingFollower } from './ring-follower.js';
import { claimFolder, fileOf } from './state-folder.js';

/** The SDK's `Durability` for one instance of an engine. */
export class EngineDurability implements Durability, RingFollower {
  private store: DurableStore | undefined;
  private ended = false;
  private interrupt: (() => void) | undefined;

  constructor(
    private readonly instance: Instance,
    private readonly agreedTime: AgreedTime,
    private readonly stability: Stability,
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
    this.instance.participation.keeper = keeper;
    return (this.store = this.open());
  }

  run(step: () => void): void {
    if (!this.ended) this.instance.guard.runReplicated('storing the state', step, undefined);
  }

  reached(listener: (acknowledged: boolean) => void): void {
    this.stability.reached(listener);
    // A store asks outside a delivery. If the last message is stable already, a quiet ring never says so again.
    this.instance.stable.release();
  }

  report(ring: RingId, position: number): boolean {
    const { state, participation, identity, totem } = this.instance;
    if (!sameRing(ring, state.view.ring) || participation.suspended !== undefined) return false;
    return totem.reportStored(identity.service, position);
  }

  file(suffix: string): string {
    return fileOf(this.instance.identity.name, this.instance.state.nodeId, suffix);
  }

  unwritable(why: string | undefined, serves: boolean): void {
    const { stateKeys, participation } = this.instance;
    const text = why && `cannot store its durable state: ${why}`;
    stateKeys.report(participation, this, text ? { kind: 'unwritable', text, serves } : undefined);
  }

  async loadStore(): Promise<void> {
    await this.claimFolder();
    const loading = this.ended ? undefined : this.instance.participation.keeper?.load();
    await Promise.race([loading, new Promise<void>((resolve) => (this.interrupt = resolve))]);
  }

  async probeStore(): Promise<void> {
    await this.claimFolder();
    const store = (this.store &&= this.open());
    try {
      await store?.load();
    } finally {
      await store?.close();
    }
  }

  closeStore(): Promise<void> | undefined {
    return this.store?.close();
  }

  end(): void {
    this.ended = true;
    this.interrupt?.();
  }

  private open(): DurableStore | undefined {
    const { identity, state, containers, participation } = this.instance;
    const current = () => (this.ended ? undefined : participation.keeper!.current());
    return containers.provided(DurableStores)?.open(identity.name, state.nodeId, current);
  }

  private claimFolder(): Promise<void> {
    const { storage, identity, state, database } = this.instance;
    const cluster = String(database.get('totem.cluster_name')?.value ?? '');
    return claimFolder(storage, identity.name, state.nodeId, cluster, this.store !== undefined);
  }
}
