import type { Stability } from '@coterie/sdk';
import type { Instance } from './instance.js';
import type { RingFollower } from './ring-follower.js';

type Listener = Parameters<Stability['reached']>[0];

/** The SDK's `Stability` for one instance of an engine. */
export class EngineStability implements Stability, RingFollower {
  /** Those whose ring has changed: the synchronisation of the new one decides. */
  private undecided: Listener[] = [];
  /** Those that are stable if the ring turns out to be writable. */
  private early: Listener[] = [];
  /** All synchronisations since the last complete one have kept the state of this node. Undefined: none has agreed on a state. */
  private kept: boolean | undefined;

  constructor(private readonly instance: Instance) {}

  reached(listener: Listener, options?: { readonly durable: boolean }): void {
    const keeper = options?.durable === false ? undefined : this.instance.participation.keeper;
    if (keeper === undefined) return this.inMemory(listener);
    let missing = 2;
    const heard: Listener = (stable) => {
      missing = stable || missing <= 0 ? missing - 1 : 0;
      if (missing === 0) listener(stable);
    };
    this.inMemory(heard);
    keeper.stored((stored) => this.tell(heard, stored));
  }

  private inMemory(listener: Listener): void {
    this.instance.stable.wait((stable) => {
      if (!stable || this.instance.cluster.synchronising) this.undecided.push(listener);
      else this.tell(listener, true);
    });
  }

  agreed(kept: boolean): void {
    this.kept = this.kept !== false && kept;
  }

  synchronised(): void {
    const { undecided, kept } = this;
    this.undecided = [];
    this.kept = undefined;
    for (const listener of undecided) this.tell(listener, kept === true);
  }

  viewChanged(): void {
    this.undecided = [...this.early, ...this.undecided];
    this.early = [];
  }

  judged(): void {
    if (!this.instance.cluster.undecided)
      for (const listener of this.early.splice(0)) this.tell(listener, true);
  }

  end(): void {
    this.undecided = [];
    this.early = [];
  }

  private tell(listener: Listener, stable: boolean): void {
    if (stable && this.instance.cluster.undecided) return void this.early.push(listener);
    const final = stable && this.instance.cluster.quorate;
    this.instance.guard.runLocal('a listener of stability', () => listener(final), undefined);
  }
}
