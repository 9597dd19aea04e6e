import { type PacketBatch, Slab, SlabPool } from '@coterie/sdk';
import type { NativeEndpoint } from './addon.js';
import type { Counters } from './counters.js';

/** The size in bytes of the header that the device writes before each datagram. */
const ROUTE_HEADER = 40;
/** The number of receive buffers in a slab, which is also the maximum size of a batch. */
export const BUFFERS = 64;
/** For each slab that the device has, the ring may retain packets in this many slabs. */
const RETAINED_PER_SLAB = 4;

/** The number of buffers that the device gets when `buffers` are requested. It is rounded up to whole slabs. */
export function depthOf(buffers: number): number {
  return Math.ceil(buffers / BUFFERS) * BUFFERS;
}

interface Batch extends PacketBatch {
  slab: Slab;
  count: number;
}

/**
 * The slabs in which packets arrive. Each slab is with the device, has packets that are retained, or is idle.
 * A slab returns to the device when its last packet is released. If the ring retains packets in too many slabs, further
 * packets are copied, so that the device always gets its buffers back.
 */
export class ReceivePool extends SlabPool {
  /** All slabs. The device refers to them by their index. */
  private readonly slabs: Slab[] = [];
  private readonly numbers = new Map<Slab, number>();
  private readonly idle: Slab[] = [];
  private readonly withDevice = new Set<Slab>();
  private readonly copies: SlabPool;
  private readonly batch: Batch;
  private readonly wanted: number;
  private maxSlabs: number;
  private endpoint: NativeEndpoint | undefined;

  /**
   * @param datagram the size in bytes of the largest datagram
   * @param buffers the number of buffers that the device should always have
   * @param inbox the arrays to which the endpoint writes the offsets of packets
   */
  constructor(
    readonly datagram: number,
    buffers: number,
    inbox: { readonly offsets: Uint32Array; readonly lengths: Uint32Array },
    private readonly counters: Counters,
    private readonly received: (batch: PacketBatch) => void,
  ) {
    super(BUFFERS * (ROUTE_HEADER + datagram), 0);
    this.copies = new SlabPool(this.size, 1);
    this.wanted = depthOf(buffers) / BUFFERS;
    this.maxSlabs = this.wanted * (1 + RETAINED_PER_SLAB);
    this.idle.push(this.another());
    this.batch = { slab: this.slabs[0]!, count: 0, ...inbox };
  }

  /** The size in bytes of all slabs. This memory is registered and locked while an endpoint is served. */
  get bytes(): number {
    return this.slabs.length * this.size;
  }

  /** Gives the endpoint its buffers, now and whenever it has used some. @throws the system's error */
  serve(endpoint: NativeEndpoint): void {
    this.endpoint = endpoint;
    while (this.withDevice.size < this.wanted) this.post(this.idle.pop() ?? this.another());
  }

  /** Takes all slabs back from an endpoint that was closed. */
  withdraw(): void {
    this.endpoint = undefined;
    for (const slab of this.withDevice) slab.release();
    this.withDevice.clear();
  }

  /** Delivers `count` packets of a slab. Takes the slab back if the device has used it up. */
  deliver(number: number, count: number, exhausted: boolean): void {
    const slab = this.slabs[number]!;
    if (count > 0) {
      this.batch.count = count;
      if (this.short) this.deliverCopies(slab);
      else {
        this.batch.slab = slab;
        this.received(this.batch);
      }
    }
    // `received` may have closed the endpoint. All slabs were then taken back.
    if (!exhausted || !this.withDevice.delete(slab)) return;
    slab.release();
    this.replenish();
  }

  /** Takes a slab whose last packet was released. */
  override give(slab: Slab): void {
    this.idle.push(slab);
    this.replenish();
  }

  /** Whether the device needs this slab back. Idle slabs do not count if the system has refused to lock them. */
  private get short(): boolean {
    if (this.withDevice.size < this.wanted) return true;
    return this.idle.length === 0 && this.slabs.length >= this.maxSlabs;
  }

  private deliverCopies(from: Slab): void {
    const copy = this.copies.take();
    const { count, offsets, lengths } = this.batch;
    for (let i = 0; i < count; i++) {
      const offset = offsets[i]!;
      copy.bytes.set(from.bytes.subarray(offset, offset + lengths[i]!), offset);
    }
    this.counters.add('rx_copied', count);
    this.batch.slab = copy;
    this.received(this.batch);
    copy.release();
  }

  private replenish(): void {
    while (this.endpoint !== undefined && this.withDevice.size < this.wanted) {
      const slab = this.idle.pop() ?? (this.slabs.length < this.maxSlabs ? this.another() : undefined);
      if (slab === undefined) return;
      try {
        this.post(slab);
      } catch {
        // The system refuses to lock more memory, so the existing slabs must suffice.
        this.counters.add('rx_memory_refused');
        this.maxSlabs = this.slabs.length;
        return;
      }
    }
  }

  private post(slab: Slab): void {
    try {
      this.endpoint!.post(this.numbers.get(slab)!, slab.bytes);
    } catch (error) {
      this.idle.unshift(slab);
      throw error;
    }
    slab.retain();
    this.withDevice.add(slab);
  }

  private another(): Slab {
    const slab = new Slab(this.size, this);
    this.numbers.set(slab, this.slabs.length);
    this.slabs.push(slab);
    return slab;
  }
}
