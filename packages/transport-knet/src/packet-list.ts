import type { PacketList } from './sealing/sealer.js';

/** The maximum number of packets that sockets deliver, or queue, at once. */
export const LIST_SIZE = 1024;

/** A reusable list of packets. */
export class Packets implements PacketList {
  count = 0;
  readonly offsets = new Uint32Array(LIST_SIZE);
  readonly lengths = new Uint32Array(LIST_SIZE);

  add(offset: number, length: number): void {
    this.offsets[this.count] = offset;
    this.lengths[this.count] = length;
    this.count++;
  }
}
