import type { Heads, PacketList, Sealer } from '@coterie/transport-knet';
import { checksum } from './checksum.js';

/** As of AES and SHA-256: an initialisation vector, blocks, a digest. */
const IV = 16;
const BLOCK = 16;
const DIGEST = 32;

/**
 * A fast stand-in for encryption with AES and SHA-256. Its packets have the same length as encrypted packets and can be
 * opened only with the same key, but their content is not encrypted.
 */
export class SimulatedSealer implements Sealer {
  private key: number;

  constructor(key: Uint8Array) {
    this.key = checksum(key, 0, key.length, 0);
  }

  sealedLength(length: number): number {
    return IV + length - (length % BLOCK) + BLOCK + DIGEST;
  }

  seal(
    from: Uint8Array,
    packets: PacketList,
    to: Uint8Array,
    position: number,
    sealed: PacketList,
    heads?: Heads,
  ): number {
    const before = heads?.length ?? 0;
    for (let i = 0; i < packets.count; i++) {
      const offset = packets.offsets[i]!;
      const length = packets.lengths[i]!;
      const start = position + IV;
      const end = position + this.sealedLength(before + length);
      to.fill(0, position, start);
      if (heads !== undefined) to.set(heads.bytes.subarray(i * before, (i + 1) * before), start);
      to.set(from.subarray(offset, offset + length), start + before);
      to.fill(BLOCK - ((before + length) % BLOCK), start + before + length, end - DIGEST);
      to.fill(0, end - DIGEST, end - 4);
      viewOf(to).setUint32(end - 4, checksum(to, position, end - 4, this.key));
      sealed.offsets[i] = position;
      sealed.lengths[i] = end - position;
      position = end;
    }
    sealed.count = packets.count;
    return position;
  }

  open(bytes: Uint8Array, packets: PacketList): void {
    for (let i = 0; i < packets.count; i++) {
      const offset = packets.offsets[i]!;
      const length = packets.lengths[i]!;
      const end = offset + length;
      const mine =
        length >= this.sealedLength(0) &&
        length % BLOCK === 0 &&
        viewOf(bytes).getUint32(end - 4) === checksum(bytes, offset, end - 4, this.key);
      packets.offsets[i] = mine ? offset + IV : offset;
      packets.lengths[i] = mine ? length - IV - DIGEST - bytes[end - DIGEST - 1]! : 0;
    }
  }

  wipe(): void {
    this.key = 0;
  }
}

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}
