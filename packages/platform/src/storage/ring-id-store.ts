import { CoterieError, type Logger, type NodeId, type Storage } from '@coterie/contract';
import type { RingIdStore } from '@coterie/totem';

/**
 * No ring can follow this one, since the sequence grows in steps of four. No cluster gets here by itself, but forged
 * joins can make the sequence jump.
 */
export const LAST_RING_SEQUENCE = Number.MAX_SAFE_INTEGER - 4;

/**
 * Keeps the ring sequence as corosync does: in `ringid_<nodeid>`, 8 bytes little-endian. A missing or short file
 * counts as 0 and is written again at once. So a state folder that cannot be written is found before the node joins a
 * ring.
 */
export class StoredRingId implements RingIdStore {
  readonly name: string;
  private stored = 0;

  constructor(
    private readonly storage: Pick<Storage, 'read' | 'write'>,
    nodeId: NodeId,
    private readonly log: Logger,
  ) {
    this.name = `ringid_${nodeId}`;
  }

  /** @throws CoterieError COTERIE_E_STATE_READ, COTERIE_E_STATE_WRITE, COTERIE_E_RING_ID (no ring can follow) */
  load(): number {
    const bytes = this.storage.read(this.name);
    if (bytes === undefined || bytes.length < 8) {
      if (bytes !== undefined) {
        this.log.warn(`state file ${this.name} has ${bytes.length} bytes instead of 8: starting from 0`);
      }
      this.store(0);
      return 0;
    }
    const view = new DataView(bytes.buffer, bytes.byteOffset, 8);
    const sequence = view.getUint32(4, true) * 2 ** 32 + view.getUint32(0, true);
    if (sequence > LAST_RING_SEQUENCE) {
      throw new CoterieError(
        'COTERIE_E_RING_ID',
        `state file ${this.name} has the ring number ${view.getBigUint64(0, true)}, which is too high for a further ring`,
      );
    }
    this.stored = sequence;
    return sequence;
  }

  /** @throws CoterieError COTERIE_E_STATE_WRITE */
  store(sequence: number): void {
    this.storage.write(this.name, ringIdBytes(sequence));
    this.stored = sequence;
  }

  reserve(sequence: number, done: (error?: Error) => void): void {
    try {
      if (sequence > this.stored) this.store(sequence);
    } catch (error) {
      return done(error as Error);
    }
    done();
  }

  /** Always true: {@link reserve} returns when the disk has the sequence. */
  prepare(): boolean {
    return true;
  }
}

export function ringIdBytes(sequence: number): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, BigInt(sequence), true);
  return bytes;
}
