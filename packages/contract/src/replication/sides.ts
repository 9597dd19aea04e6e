import type { Codec, Infer } from '../codec/codec.js';
import { sameRing, type NodeId } from '../ring.js';
import { safeU64, u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';

/** The maximum size of a snapshot in bytes. */
export const SNAPSHOT_LIMIT = 64 * 1024 * 1024;

export const Ring = struct({ representative: u32, sequence: safeU64 });
/**
 * A group of members with the same state, because they have stayed together since they last agreed. `size` is 0 if they
 * still have the initial state.
 */
export const Side = struct({ agreed: Ring, lowest: u32, size: u32 });
export type Side = Infer<typeof Side>;

/** A ring has each member on one side only, so the lowest node id identifies the side. */
export function sameSide(a: Side, b: Side): boolean {
  return sameRing(a.agreed, b.agreed) && a.lowest === b.lowest;
}

/** The side with more nodes is better, then the one with the lower node id, then the one that agreed later. */
export function better(a: Side, b: Side): boolean {
  if (a.size !== b.size) return a.size > b.size;
  return a.lowest !== b.lowest ? a.lowest < b.lowest : a.agreed.sequence > b.agreed.sequence;
}

/** A side that was announced, and the part of its snapshot that has arrived. */
export class SideState {
  private readonly parts: Uint8Array[] = [];
  private received = 0;
  private total = -1;

  /**
   * @param source the first node to announce the side, which sends its snapshot
   * @param quorateIn the sequence of the last ring on which the side had quorum
   * @param time the agreed time of its state
   */
  constructor(
    readonly side: Side,
    readonly source: NodeId,
    readonly quorateIn: number,
    readonly time: number,
  ) {}

  /** Ignores a piece that does not fit. The snapshot then stays incomplete, which {@link state} reports. */
  take(total: number, offset: number, data: Uint8Array): void {
    if (offset === 0) this.total = Math.min(total, SNAPSHOT_LIMIT);
    if (offset !== this.received || offset + data.length > this.total) return;
    this.parts.push(data.slice());
    this.received += data.length;
  }

  /** @throws RangeError for an incomplete snapshot, TypeError for an invalid one */
  state<T>(codec: Codec<T>): T {
    const { received, total } = this;
    if (received !== total) throw new RangeError(`${received} of ${total} bytes of a snapshot came`);
    const bytes = new Uint8Array(total);
    let at = 0;
    for (const part of this.parts) {
      bytes.set(part, at);
      at += part.length;
    }
    const decoded = codec.decode(new DataView(bytes.buffer), 0, total);
    if (!decoded.ok) throw new TypeError(`a snapshot cannot be read: ${decoded.reason}`);
    return decoded.value;
  }
}
