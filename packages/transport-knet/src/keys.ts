import { type Clock, CoterieError, type KeyChange, type KnetSettings } from '@coterie/sdk';
import './errors.js';
import { Packets } from './packet-list.js';
import { BLOCK, type SealingSettings } from './sealing/algorithms.js';
import type { PacketList, Sealer } from './sealing/sealer.js';
import { Spans } from './spans.js';

/** Creates a sealer for a key, of which it keeps a copy. Throws if the algorithms are not available. */
export type OpenSealer = (settings: SealingSettings, key: Uint8Array) => Sealer;

/** How packets are sealed: not at all, or with an algorithm and a key. */
interface Seal {
  readonly name: string;
  readonly key: Uint8Array;
  /** Undefined if packets are sent unencrypted. */
  readonly sealer: Sealer | undefined;
}

/**
 * The key in use. While the members change to another key, this has both, and opens packets that are sealed under
 * either.
 */
export class Keys implements KeyChange {
  private current: Seal = { name: 'none', key: new Uint8Array(0), sealer: undefined };
  private other: Seal | undefined;
  /** Whether no packet has been sealed under the other key yet. */
  private fresh = false;
  private readonly retried = new Packets();
  private readonly indices = new Uint32Array(this.retried.offsets.length);
  sealing = new Spans();
  opening = new Spans();
  /** The number of bytes that sealing has added to packets. */
  overhead = 0;

  constructor(
    private readonly openSealer: OpenSealer,
    private readonly clock: Clock,
    /** Called when the size of sealed packets changes. */
    private readonly changed: () => void,
  ) {}

  /**
   * Sets the first key, before any packet.
   * @param secondaryKey only opens packets
   * @throws CoterieError COTERIE_E_KNET_CRYPTO
   */
  start(settings: KnetSettings, key: Uint8Array | undefined, secondaryKey?: Uint8Array): void {
    this.current = this.make(settings, key);
    if (secondaryKey !== undefined) this.other = this.make(settings, secondaryKey);
  }

  get pending(): boolean {
    return this.fresh;
  }

  /** Whether packets are sealed before they are sent. */
  get sealed(): boolean {
    return this.current.sealer !== undefined;
  }

  /**
   * Applies the settings and the key of a reload.
   * @throws CoterieError COTERIE_E_KNET_CRYPTO, and keeps the old ones
   */
  learn(settings: KnetSettings, key: Uint8Array | undefined): void {
    const next = this.make(settings, key);
    const known = [this.current, this.other].find((one) => one !== undefined && isSame(one, next));
    if (known === undefined) {
      this.forgetOther();
      this.other = next;
      this.fresh = true;
      return;
    }
    wipe(next);
    // The change was reverted before the new key was used. During a change that has begun, the old key stays until its
    // end.
    if (known === this.current && this.fresh) this.forgetOther();
    this.fresh = known !== this.current;
  }

  use(): void {
    if (!this.fresh) return;
    const before = this.current;
    this.current = this.other!;
    this.other = before;
    this.fresh = false;
    this.changed();
  }

  finish(): void {
    this.use();
    this.forgetOther();
  }

  /** The largest size in bytes of a packet that has at most `room` bytes when it is sealed. */
  contentOf(room: number): number {
    const { sealer } = this.current;
    if (sealer === undefined) return room;
    // The overhead varies only by the padding.
    let length = Math.max(0, room - sealer.sealedLength(0) + BLOCK);
    while (length > 0 && sealer.sealedLength(length) > room) length--;
    return length;
  }

  /** The size in bytes, when sealed, of the largest packet that fits into `room` bytes. */
  largestWithin(room: number): number {
    return this.current.sealer?.sealedLength(this.contentOf(room)) ?? room;
  }

  /** Seals packets, see {@link Sealer.seal}. Call it only if {@link sealed} is true. */
  seal(from: Uint8Array, packets: PacketList, to: Uint8Array, sealed: PacketList): void {
    const start = this.clock.now();
    const end = this.current.sealer!.seal(from, packets, to, 0, sealed);
    this.sealing.add(this.clock.now() - start, packets.count);
    this.overhead += end;
    for (let i = 0; i < packets.count; i++) this.overhead -= packets.lengths[i]!;
  }

  /** Opens packets in place. A packet that no known key opens has length 0 afterwards. */
  open(bytes: Uint8Array, packets: PacketList): void {
    const { current, other, retried } = this;
    if (current.sealer === undefined && other?.sealer === undefined) return;
    const start = this.clock.now();
    if (other === undefined) {
      current.sealer!.open(bytes, packets);
    } else {
      retried.count = packets.count;
      retried.offsets.set(packets.offsets.subarray(0, packets.count));
      retried.lengths.set(packets.lengths.subarray(0, packets.count));
      // Only an attempt to open a packet shows whether it is sealed or unencrypted.
      const [first, second] = current.sealer ? [current.sealer, other.sealer] : [other.sealer!, undefined];
      first.open(bytes, packets);
      this.retry(bytes, packets, second);
    }
    this.opening.add(this.clock.now() - start, packets.count);
  }

  clearStatistics(): void {
    this.sealing = new Spans();
    this.opening = new Spans();
    this.overhead = 0;
  }

  /** Overwrites all keys. */
  wipe(): void {
    wipe(this.current);
    this.forgetOther();
  }

  private forgetOther(): void {
    if (this.other) wipe(this.other);
    this.other = undefined;
  }

  /**
   * Tries the second sealer on packets that the first one did not open. Without a second one, such packets are
   * unencrypted.
   */
  private retry(bytes: Uint8Array, packets: PacketList, second: Sealer | undefined): void {
    const { retried, indices } = this;
    let count = 0;
    for (let i = 0; i < packets.count; i++) {
      if (packets.lengths[i] !== 0) continue;
      indices[count] = i;
      retried.offsets[count] = retried.offsets[i]!;
      retried.lengths[count] = retried.lengths[i]!;
      count++;
    }
    retried.count = count;
    if (count === 0) return;
    second?.open(bytes, retried);
    for (let i = 0; i < count; i++) {
      packets.offsets[indices[i]!] = retried.offsets[i]!;
      packets.lengths[indices[i]!] = retried.lengths[i]!;
    }
  }

  private make({ cipher, hash }: KnetSettings, key: Uint8Array | undefined): Seal {
    const name = `${cipher}/${hash}`;
    if (cipher === 'none' && hash === 'none') return { name, key: new Uint8Array(0), sealer: undefined };
    if (hash === 'none') {
      throw new CoterieError('COTERIE_E_KNET_CRYPTO', `crypto_cipher ${cipher} needs a crypto_hash`);
    }
    if (key === undefined) {
      throw new CoterieError('COTERIE_E_KNET_CRYPTO', `crypto_hash ${hash} needs a key, and there is none`);
    }
    const own = Uint8Array.from(key);
    try {
      return { name, key: own, sealer: this.openSealer({ cipher, hash }, own) };
    } catch (cause) {
      own.fill(0);
      const reason = (cause as Error).message;
      throw new CoterieError(
        'COTERIE_E_KNET_CRYPTO',
        `Cannot encrypt packets with crypto_cipher ${cipher} and crypto_hash ${hash}: ${reason}`,
        { cause },
      );
    }
  }
}

function isSame(a: Seal, b: Seal): boolean {
  return a.name === b.name && a.key.length === b.key.length && a.key.every((byte, i) => byte === b.key[i]);
}

function wipe({ key, sealer }: Seal): void {
  key.fill(0);
  sealer?.wipe();
}
