import type { Client, SyncDelivery, ViewChange } from '@coterie/contract';

/** A port of one engine that has to follow the ring and the clients of the engine. */
export interface RingFollower {
  /** Messages of its own, under functions that the engine does not use. */
  readonly deliveries?: readonly SyncDelivery[];
  /** Reads what it has on the disk, before the engine starts. That has no time limit. */
  loadStore?(): Promise<void> | undefined;
  /** For an instance that has ended because `loadStore` has failed: throws as long as that would fail again. */
  probeStore?(): Promise<void> | undefined;
  /** Releases its files, after the engine has stopped. */
  closeStore?(): Promise<void> | undefined;
  /** A regular configuration was installed. The engine hears it after this. */
  viewChanged?(change: ViewChange): void;
  /** The engine's `replicate` has agreed on a state: that of this node's side, or another one. */
  agreed?(kept: boolean, time: number): void;
  /** The engines of all members agree. */
  synchronised?(): void;
  /** The engine has got its state, later than the other members. */
  completed?(): void;
  /** The node was asked to leave. Undefined: the other members need nothing more from it. */
  handOver?(): Promise<void> | undefined;
  disconnected?(client: Client): void;
  /** The instance of the engine has ended. */
  end?(): void;
}
