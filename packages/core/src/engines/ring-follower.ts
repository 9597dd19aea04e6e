import type { Client, SyncDelivery, ViewChange } from '@coterie/contract';

/** A port of one engine that has to follow the ring and the clients of the engine. */
export interface RingFollower {
  /** The port's own messages, under function numbers that the engine does not use. */
  readonly deliveries?: readonly SyncDelivery[];
  /** Whether a program of this node has a session. */
  readonly hasSessions?: boolean;
  /** Loads its files before the engine starts, without a time limit. */
  loadStore?(): Promise<void> | undefined;
  /** Called for an instance that has ended because `loadStore` failed. Throws for as long as that would fail again. */
  probeStore?(): Promise<void> | undefined;
  /** Releases its files, after the engine has stopped. */
  closeStore?(): Promise<void> | undefined;
  /** Called when a regular configuration was installed, before the engine is notified. */
  viewChanged?(change: ViewChange): void;
  /**
   * Called when the engine's `replicate` has agreed on a state. `kept` is true if it is that of this node's partition.
   */
  agreed?(kept: boolean, time: number): void;
  /** Called when the engines of all members have synchronised. */
  synchronised?(): void;
  /** Called when the engine has received its state later than the other members. */
  completed?(): void;
  /**
   * Called when the node is asked to leave. Returns undefined if the other members need nothing more from it.
   * @param leftMs the time until the deadline of the stop
   */
  handOver?(leftMs: number): Promise<void> | undefined;
  disconnected?(client: Client): void;
  end?(): void;
}
