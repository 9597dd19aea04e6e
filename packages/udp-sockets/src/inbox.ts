import { type NodeId, type PacketBatch, SlabPool } from '@coterie/sdk';

/** The maximum number of datagrams in a batch. */
const BATCH = 1024;
/**
 * The size in bytes of a slab. It must hold the largest datagram. A slab stays in memory as long as one of its packets
 * is in use.
 */
const SLAB_SIZE = 512 * 1024;
const SLABS_KEPT = 16;

/**
 * The memory that a socket writes datagrams to. They lie in a slab without gaps, and a full slab is replaced by another
 * one.
 */
export class Inbox {
  readonly offsets = new Uint32Array(BATCH);
  readonly lengths = new Uint32Array(BATCH);
  readonly senders = new Uint32Array(BATCH);
  private readonly pool = new SlabPool(SLAB_SIZE, SLABS_KEPT);
  private readonly batch;
  private position = 0;

  constructor(private readonly received: (batch: PacketBatch) => void) {
    const { offsets, lengths, senders } = this;
    this.batch = { slab: this.pool.take(), count: 0, offsets, lengths, senders };
  }

  /** The bytes of the current slab. */
  get bytes(): Uint8Array {
    return this.batch.slab.bytes;
  }

  /**
   * Delivers the first `count` datagrams. The socket has written their offsets, lengths and nodes to `offsets`,
   * `lengths` and `senders`.
   */
  deliver(count: number): void {
    this.batch.count = count;
    this.received(this.batch);
  }

  /** Copies a datagram into the slab and delivers it. @param sender the node at its source address, 0 if unknown */
  add(datagram: Uint8Array, sender: NodeId): void {
    if (this.position + datagram.length > SLAB_SIZE) this.renew();
    this.bytes.set(datagram, this.position);
    this.offsets[0] = this.position;
    this.lengths[0] = datagram.length;
    this.senders[0] = sender;
    this.position += datagram.length;
    this.deliver(1);
  }

  /** Takes another slab. This is the same one again if no packet in it was retained. */
  renew(): void {
    this.batch.slab.release();
    this.batch.slab = this.pool.take();
    this.position = 0;
  }
}
