import type { Slab } from '../ports/slab.js';
import type { PacketBatch } from '../ports/transport.js';
import { SendQueue } from './send-queue.js';

/**
 * Delivers packets from this node to itself. They do not go through the kernel, so this works while the interface is
 * down.
 */
export class SelfDelivery {
  private filling = new SendQueue();
  private emptying = new SendQueue();
  private scheduled = false;

  /** @param soon schedules a function for the next turn of the event loop */
  constructor(
    private readonly received: (batch: PacketBatch) => void,
    private readonly soon: (run: () => void) => void = setImmediate,
  ) {}

  /** Queues a packet until {@link flush}. Returns false if the queue is full. */
  push(slab: Slab, offset: number, length: number): boolean {
    if (this.filling.full) return false;
    this.filling.push(0, slab, offset, length);
    return true;
  }

  flush(): void {
    if (this.filling.count === 0 || this.scheduled) return;
    this.scheduled = true;
    this.soon(this.run);
  }

  /** Drops the queued packets. */
  clear(): void {
    this.filling.clear();
  }

  private readonly run = (): void => {
    this.scheduled = false;
    const round = this.emptying;
    this.emptying = this.filling;
    this.filling = round;
    this.deliver(this.emptying);
    this.emptying.clear();
  };

  /** A batch has one slab, so each run of packets from the same slab becomes a batch. */
  private deliver({ count, buffers, slabs, offsets, lengths }: SendQueue): void {
    let from = 0;
    while (from < count) {
      let to = from + 1;
      while (to < count && buffers[to] === buffers[from]) to++;
      this.received({
        slab: slabs[buffers[from]!]!,
        count: to - from,
        offsets: from === 0 ? offsets : offsets.subarray(from, to),
        lengths: from === 0 ? lengths : lengths.subarray(from, to),
      });
      from = to;
    }
  }
}
