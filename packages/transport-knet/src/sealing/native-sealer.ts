import { loadNative } from '@coterie/sdk/native';
import { cipherKeyLengths, type SealingSettings, sealedLength } from './algorithms.js';
import type { Heads, PacketList, Sealer } from './sealer.js';

/** The exports of native/addon.cc. */
export interface Addon {
  readonly Sealer: new (cipherKeyLength: number, hash: string, key: Uint8Array) => NativeHandle;
  /** The name of a function that the addon needs and that the OpenSSL of this Node.js does not have. */
  readonly missing?: string;
}

interface NativeHandle {
  seal(
    heads: Uint8Array,
    headLength: number,
    from: Uint8Array,
    count: number,
    offsets: Uint32Array,
    lengths: Uint32Array,
    to: Uint8Array,
    position: number,
    sealedOffsets: Uint32Array,
    sealedLengths: Uint32Array,
  ): number;
  open(bytes: Uint8Array, count: number, offsets: Uint32Array, lengths: Uint32Array): void;
  wipe(): void;
}

/** @throws Error if the addon does not load on this machine, or does not find what it needs */
export function loadAddon(): Addon {
  const addon = loadNative<Addon>(new URL('../../', import.meta.url));
  if (addon.missing !== undefined) throw new Error(`the OpenSSL of this Node.js has no ${addon.missing}`);
  return addon;
}

const noHeads: Heads = { bytes: new Uint8Array(0), length: 0 };

/** Seals with the OpenSSL of Node.js. Its contexts are made once for each key. */
export class NativeSealer implements Sealer {
  private readonly handle: NativeHandle;

  constructor(
    addon: Addon,
    private readonly settings: SealingSettings,
    key: Uint8Array,
  ) {
    this.handle = new addon.Sealer(cipherKeyLengths[settings.cipher], settings.hash, key);
  }

  sealedLength(length: number): number {
    return sealedLength(this.settings, length);
  }

  seal(
    from: Uint8Array,
    packets: PacketList,
    to: Uint8Array,
    position: number,
    sealed: PacketList,
    heads: Heads = noHeads,
  ): number {
    const { count, offsets, lengths } = packets;
    sealed.count = count;
    return this.handle.seal(
      heads.bytes,
      heads.length,
      from,
      count,
      offsets,
      lengths,
      to,
      position,
      sealed.offsets,
      sealed.lengths,
    );
  }

  open(bytes: Uint8Array, { count, offsets, lengths }: PacketList): void {
    this.handle.open(bytes, count, offsets, lengths);
  }

  wipe(): void {
    this.handle.wipe();
  }
}
