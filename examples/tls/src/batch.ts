import { SlabPool, type NodeId, type TransportEvents } from '@coterie/sdk';

/** The maximum number of unused slabs that the pool keeps for reuse. */
const KEEP = 256;

/**
 * Passes received packets to the ring in slabs, which are pooled buffers that the ring may keep as long as it needs.
 */
export class Batches {
  private readonly pool: SlabPool;
  private readonly offsets = new Uint32Array(1);
  private readonly lengths = new Uint32Array(1);
  private readonly senders = new Uint32Array(1);

  /** @param netmtu the maximum packet size in bytes; only the membership packets of a large ring can be larger */
  constructor(netmtu: number) {
    this.pool = new SlabPool(netmtu, KEEP);
  }

  /**
   * Copies a packet into a slab and passes it to the ring.
   * @param sender the id of the node that sent the packet, or 0 if the sender is unknown
   */
  deliver(bytes: Uint8Array, sender: NodeId, { received }: TransportEvents): void {
    const slab = bytes.length > this.pool.size ? new SlabPool(bytes.length, 0).take() : this.pool.take();
    slab.bytes.set(bytes);
    const { offsets, lengths, senders } = this;
    lengths[0] = bytes.length;
    senders[0] = sender;
    received({ slab, count: 1, offsets, lengths, senders });
    slab.release();
  }
}
