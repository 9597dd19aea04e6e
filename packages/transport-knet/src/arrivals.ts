import type { NodeId, PacketBatch, Slab } from '@coterie/sdk';

/** The maximum number of datagrams that sockets deliver at once. */
const CAPACITY = 1024;

/** Collects whole frames, and hands them to the ring once all packets that arrived with them have been examined. */
export class Arrivals {
  private count = 0;
  private readonly slabs: Slab[] = [];
  private readonly offsets = new Uint32Array(CAPACITY);
  private readonly lengths = new Uint32Array(CAPACITY);
  private readonly senders = new Uint32Array(CAPACITY);

  constructor(private readonly received: (batch: PacketBatch) => void) {}

  add(slab: Slab, offset: number, length: number, sender: NodeId): void {
    if (this.count === CAPACITY) this.deliver();
    slab.retain();
    this.slabs.push(slab);
    this.offsets[this.count] = offset;
    this.lengths[this.count] = length;
    this.senders[this.count] = sender;
    this.count++;
  }

  deliver(): void {
    const { count, slabs, offsets, lengths, senders } = this;
    if (count === 0) return;
    // A batch has only one slab, so each run of frames from the same slab becomes a batch.
    for (let from = 0, to = 0; from < count; from = to) {
      const slab = slabs[from]!;
      while (to < count && slabs[to] === slab) to++;
      this.received(
        from === 0
          ? { slab, count: to, offsets, lengths, senders }
          : {
              slab,
              count: to - from,
              offsets: offsets.subarray(from, to),
              lengths: lengths.subarray(from, to),
              senders: senders.subarray(from, to),
            },
      );
    }
    // Setting the length to 0 would free the array's memory, and each token would allocate it again.
    while (slabs.length > 0) slabs.pop()!.release();
    this.count = 0;
  }
}
