import {
  f64,
  struct,
  type AgreedTime,
  type Clock,
  type Cluster,
  type Infer,
  type NodeId,
  type Outbox,
  type SyncDelivery,
  type Timers,
} from '@coterie/contract';
import { AgreedClock, Alarm, syncDelivery } from '@coterie/contract/host';
import type { Guard } from './guard.js';
import type { RingFollower } from './ring-follower.js';

/** The function number of the message that announces the time. */
const TICK = 0xfffc;
const Tick = struct({ now: f64 });
/**
 * A time value that asks for a tick: the node has received a state, and does not know how long the others have been
 * waiting.
 */
const QUESTION = 0;

/**
 * The SDK's `AgreedTime` for one instance of an engine. While a deadline is pending, each member measures the time
 * since the last tick. When the deadline has passed, the first member multicasts a tick, which all members deliver at
 * the same position in the agreed order.
 */
export class EngineTime implements AgreedTime, RingFollower {
  readonly deliveries: readonly SyncDelivery[] = [
    syncDelivery(TICK, Tick, (message, from) => this.tick(message, from)),
  ];
  now = 0;
  /** The earliest pending deadline. */
  private until = Infinity;
  private adopted = false;
  /** This clock runs only while a deadline is pending. */
  private readonly clock: AgreedClock;
  private readonly alarm: Alarm;
  private readonly listeners: (() => void)[] = [];

  constructor(
    private readonly cluster: Cluster,
    private readonly outbox: Outbox,
    private readonly guard: Guard,
    clock: Clock,
    timers: Timers,
  ) {
    this.clock = new AgreedClock(clock, () => this.now);
    this.alarm = new Alarm(
      cluster,
      timers,
      () => this.until,
      () => this.clock.read(),
      () => cluster.synchronising || this.sendTick(),
    );
  }

  after(milliseconds: number): number {
    return this.clock.read() + milliseconds;
  }

  wait(until: number): void {
    if (until >= this.until) return;
    this.until = until;
    this.clock.advanceTo(this.now);
    this.alarm.update();
  }

  onTick(listener: () => void): void {
    this.listeners.push(listener);
  }

  /** Called when the members have agreed on a state, with the time of its partition. */
  agreed(kept: boolean, time: number): void {
    if (kept) return;
    this.now = time;
    this.adopted = true;
    // The restored state registers its deadlines again.
    this.stopWaiting();
  }

  synchronised(): void {
    if (this.adopted) this.completed();
  }

  completed(): void {
    this.adopted = false;
    this.outbox.send(TICK, Tick, { now: QUESTION });
  }

  private stopWaiting(): void {
    this.until = Infinity;
    this.clock.stop();
    this.alarm.update();
  }

  private sendTick(): void {
    this.outbox.send(TICK, Tick, { now: this.clock.read() });
  }

  private tick({ now }: Infer<typeof Tick>, from: NodeId): void {
    if (now === QUESTION && this.clock.read() > this.now && from !== this.cluster.nodeId) this.sendTick();
    // Two members may have sent a tick.
    if (!(now > this.now) || now === Infinity) return;
    this.now = now;
    this.stopWaiting();
    for (const listener of this.listeners) this.guard.runReplicated('a tick', listener, undefined);
  }
}
