import { type Slab, SlabPool } from '@coterie/sdk';
import type { Keys } from './keys.js';
import { LIST_SIZE, Packets } from './packet-list.js';
import type { Route } from './route.js';

/**
 * The size in bytes of the packets that are sealed and sent together: several large frames, but few enough for a CPU
 * cache.
 */
const BUFFER_BYTES = 256 * 1024;
/** The maximum overhead of sealing: 16 bytes for an IV, 16 of padding and 64 of a hash. */
export const MAX_OVERHEAD_BYTES = 96;

/**
 * The outgoing packets. Each is written once for all members. The outbox seals many at once, and passes them to the
 * socket of each link on their route.
 */
export class Outbox {
  private readonly pool = new SlabPool(BUFFER_BYTES + LIST_SIZE * MAX_OVERHEAD_BYTES, 4);
  /** The memory from which the sockets send. */
  private slab: Slab | undefined;
  /** The packets that are not sealed yet. */
  private readonly clear = new Uint8Array(BUFFER_BYTES);
  private position = 0;
  private readonly packets = new Packets();
  private readonly sealed = new Packets();
  /** The routes of the packets. Packets in a row with the same route form a run, and `ends` has the end of each run. */
  private readonly routes: Route[] = [];
  private readonly ends: number[] = [];

  constructor(private readonly keys: Keys) {}

  /** The memory to which callers of {@link add} write. It changes with each call. */
  get bytes(): Uint8Array {
    return this.keys.sealed ? this.clear : this.slab!.bytes;
  }

  /** Makes room for this many packets, so that they leave together. */
  expect(count: number, length: number): void {
    if (this.packets.count + count > LIST_SIZE || this.position + length > BUFFER_BYTES) this.flush();
  }

  /** Reserves room for a packet on this route, and returns its offset in {@link bytes}. */
  add(route: Route, length: number): number {
    this.expect(1, length);
    this.slab ??= this.pool.take();
    const offset = this.position;
    this.position += length;
    this.packets.add(offset, length);
    const run = this.routes.length;
    // V8 would look the index -1 up as a string, on its slow path.
    if (run > 0 && this.routes[run - 1] === route) {
      this.ends[run - 1] = this.packets.count;
    } else {
      this.routes.push(route);
      this.ends.push(this.packets.count);
    }
    return offset;
  }

  flush(): void {
    const { keys, slab, packets, routes, ends } = this;
    if (slab === undefined) return;
    const { bytes } = this;
    if (keys.sealed) keys.seal(bytes, packets, slab.bytes, this.sealed);
    const leaving = keys.sealed ? this.sealed : packets;
    for (let run = 0, from = 0; run < routes.length; from = ends[run++]!) {
      this.hand(routes[run]!, slab, leaving, from, ends[run]!, bytes[packets.offsets[from]! + 1]!);
    }
    for (const { hops } of routes) for (const { link } of hops) link.send();
    slab.release();
    this.slab = undefined;
    this.position = packets.count = 0;
    // Setting the length to 0 would free the arrays' memory, and each token would allocate it again.
    while (routes.pop() !== undefined) ends.pop();
  }

  private hand(
    route: Route,
    slab: Slab,
    { offsets, lengths }: Packets,
    from: number,
    to: number,
    kind: number,
  ): void {
    for (const { link, target } of route.hops) {
      for (let i = from; i < to; i++) link.push(target, slab, offsets[i]!, lengths[i]!);
    }
    let bytes = 0;
    for (let i = from; i < to; i++) bytes += lengths[i]!;
    for (const { traffic } of route.paths) traffic.sent.add(kind, to - from, bytes);
  }
}
