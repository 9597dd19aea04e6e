import { createCipheriv, createDecipheriv, createHmac, randomFillSync, timingSafeEqual } from 'node:crypto';
import {
  BLOCK,
  cipherKeyLengths,
  cipherName,
  hashLengths,
  type SealingSettings,
  sealedLength,
} from './algorithms.js';
import type { Heads, PacketList, Sealer } from './sealer.js';

/** Seals with node:crypto. This is ten times slower than the addon, because each packet needs new contexts. */
export class NodeSealer implements Sealer {
  private readonly key: Uint8Array;
  private readonly cipherKey: Uint8Array;
  private readonly cipher: string | undefined;
  private readonly hashLength: number;
  /** The next IVs. Random bytes for many IVs cost as much as for one. */
  private readonly ivs = new Uint8Array(256 * BLOCK);
  private ivPosition = this.ivs.length;

  constructor(
    private readonly settings: SealingSettings,
    key: Uint8Array,
  ) {
    this.key = Uint8Array.from(key);
    this.cipherKey = this.key.subarray(0, cipherKeyLengths[settings.cipher]);
    this.cipher = cipherName(settings.cipher);
    this.hashLength = hashLengths[settings.hash];
  }

  sealedLength(length: number): number {
    return sealedLength(this.settings, length);
  }

  seal(
    from: Uint8Array,
    { count, offsets, lengths }: PacketList,
    to: Uint8Array,
    position: number,
    sealed: PacketList,
    heads?: Heads,
  ): number {
    let end = position;
    for (let i = 0; i < count; i++) {
      const head = heads?.bytes.subarray(i * heads.length, (i + 1) * heads.length) ?? new Uint8Array(0);
      const body = from.subarray(offsets[i], offsets[i]! + lengths[i]!);
      sealed.offsets[i] = end;
      end = this.sealOne(head, body, to, end);
      sealed.lengths[i] = end - sealed.offsets[i]!;
    }
    sealed.count = count;
    return end;
  }

  open(bytes: Uint8Array, { count, offsets, lengths }: PacketList): void {
    for (let i = 0; i < count; i++) {
      const offset = offsets[i]!;
      const content = this.openOne(bytes.subarray(offset, offset + lengths[i]!));
      lengths[i] = content?.length ?? 0;
      if (content === undefined || content.length === 0 || this.cipher === undefined) continue;
      offsets[i] = offset + BLOCK;
      bytes.set(content, offset + BLOCK);
    }
  }

  wipe(): void {
    this.key.fill(0);
  }

  private sealOne(head: Uint8Array, body: Uint8Array, to: Uint8Array, start: number): number {
    let end = start;
    const add = (part: Uint8Array): void => {
      to.set(part, end);
      end += part.length;
    };
    if (this.cipher === undefined) {
      add(head);
      add(body);
    } else {
      const iv = this.nextIv();
      const cipher = createCipheriv(this.cipher, this.cipherKey, iv);
      add(iv);
      add(cipher.update(head));
      add(cipher.update(body));
      add(cipher.final());
    }
    add(this.hash(to.subarray(start, end)));
    return end;
  }

  /** Returns the content of a packet; undefined if it was not sealed under this key. */
  private openOne(packet: Uint8Array): Uint8Array | undefined {
    const hashed = packet.length - this.hashLength;
    if (hashed < 0 || !timingSafeEqual(this.hash(packet.subarray(0, hashed)), packet.subarray(hashed)))
      return undefined;
    if (this.cipher === undefined) return packet.subarray(0, hashed);
    try {
      const cipher = createDecipheriv(this.cipher, this.cipherKey, packet.subarray(0, BLOCK));
      return Buffer.concat([cipher.update(packet.subarray(BLOCK, hashed)), cipher.final()]);
    } catch {
      // The hash is right but the content is not whole blocks or has wrong padding: a sender that has the key made a
      // mistake.
      return undefined;
    }
  }

  private hash(bytes: Uint8Array): Uint8Array {
    return createHmac(this.settings.hash, this.key).update(bytes).digest();
  }

  private nextIv(): Uint8Array {
    if (this.ivPosition === this.ivs.length) {
      randomFillSync(this.ivs);
      this.ivPosition = 0;
    }
    this.ivPosition += BLOCK;
    return this.ivs.subarray(this.ivPosition - BLOCK, this.ivPosition);
  }
}
