import type { Logger } from '../ports/runtime.js';
import type { Slab } from '../ports/slab.js';
import type { Member, PacketBatch, TransportContext, TransportEvents } from '../ports/transport.js';
import { SelfDelivery } from './self-delivery.js';
import { SendQueue } from './send-queue.js';

/** The counters that a {@link QueuedTransport} needs. */
export interface QueueCounters {
  add(name: 'tx_dropped.full' | 'tx_dropped.link_down', n: number): void;
  snapshot(): ReadonlyMap<string, number>;
}

/**
 * The base class for transports with one link. It maintains one queue for packets to the other members, and another for
 * packets to this node.
 */
export abstract class QueuedTransport<Counters extends QueueCounters> {
  protected readonly queue = new SendQueue();
  protected readonly self: SelfDelivery;
  protected members: readonly Member[];
  protected events: TransportEvents | undefined;
  protected closed = false;

  /** @param soon schedules a function for the next turn of the event loop */
  protected constructor(
    protected readonly context: TransportContext,
    protected readonly log: Logger,
    protected readonly tally: Counters,
    soon?: (run: () => void) => void,
  ) {
    this.members = context.members;
    this.self = new SelfDelivery((batch) => this.received(batch), soon);
  }

  setMembers(members: readonly Member[]): void {
    const own = (list: readonly Member[]) => list.find((member) => member.nodeId === this.context.nodeId);
    const before = own(this.context.members);
    const after = own(members);
    if (before?.address !== after?.address || before?.port !== after?.port) {
      this.log.warn(`The address of this node cannot change while it runs: ${before?.address} stays in use`);
    }
    this.members = members;
    this.membersChanged();
  }

  counters(): ReadonlyMap<string, number> {
    return this.tally.snapshot();
  }

  /** Called when the nodelist has changed. Read the new list from {@link others}. */
  protected abstract membersChanged(): void;

  /** Passes the queued packets to the network. Returns false if the link is down. */
  protected abstract transmit(): boolean;

  /** All nodes in the nodelist except this node. */
  protected get others(): readonly Member[] {
    return this.members.filter((member) => member.nodeId !== this.context.nodeId);
  }

  protected received(batch: PacketBatch): void {
    if (!this.closed) this.events!.received(batch);
  }

  /** Queues a packet for this node itself. */
  protected toSelf(slab: Slab, offset: number, length: number): void {
    if (!this.self.push(slab, offset, length)) this.tally.add('tx_dropped.full', 1);
  }

  protected enqueue(target: number, slab: Slab, offset: number, length: number): void {
    if (this.queue.full) this.sendQueue();
    this.queue.push(target, slab, offset, length);
  }

  protected sendQueue(): void {
    if (this.queue.count === 0) return;
    if (!this.transmit()) this.tally.add('tx_dropped.link_down', this.queue.count);
    this.queue.clear();
  }
}
