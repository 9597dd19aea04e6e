import type { Logger, NodeId, Storage } from '@coterie/contract';
import type { RingIdStore } from '@coterie/totem';
import { LAST_RING_SEQUENCE, ringIdBytes, StoredRingId } from './ring-id-store.js';

/** The sequence on the disk is so far ahead of the ring's: 256 rings. */
const AHEAD = 1024;

interface Waiting {
  readonly sequence: number;
  readonly done: (error?: Error) => void;
}

/**
 * The ring sequence of a daemon. Neither the event loop nor the ring may wait for a disk. So the file has a sequence
 * that is far ahead, and is replaced in the background long before the ring reaches it. After a restart the ring
 * continues from there.
 */
export class ReservedRingIds implements RingIdStore {
  /** The sequence that is on the disk. */
  private reserved = 0;
  /** The sequence that is being written. */
  private underway: number | undefined;
  private readonly waiting: Waiting[] = [];
  private failing = false;
  private readonly file: StoredRingId;

  constructor(
    private readonly storage: Pick<Storage, 'read' | 'write' | 'save'>,
    nodeId: NodeId,
    private readonly log: Logger,
  ) {
    this.file = new StoredRingId(storage, nodeId, log);
  }

  /**
   * Reads the file, and waits for the disk: nothing else runs yet. @throws CoterieError as {@link StoredRingId.load}
   */
  load(): number {
    const last = this.file.load();
    this.reserved = ahead(last);
    this.file.store(this.reserved);
    return last;
  }

  reserve(sequence: number, done: (error?: Error) => void): void {
    if (sequence > this.reserved) this.waiting.push({ sequence, done });
    this.prepare(sequence);
    if (sequence <= this.reserved) done();
  }

  prepare(sequence: number): boolean {
    if (sequence + AHEAD / 2 > this.reserved && this.underway === undefined) void this.write(ahead(sequence));
    return sequence <= this.reserved;
  }

  private async write(sequence: number): Promise<void> {
    if (sequence <= this.reserved) return;
    this.underway = sequence;
    let failure: Error | undefined;
    try {
      await this.storage.save(this.file.name, ringIdBytes(sequence));
      this.reserved = sequence;
    } catch (error) {
      failure = error as Error;
      if (!this.failing) this.log.error(`cannot store the next ring numbers: ${failure.message}`);
    }
    this.failing = failure !== undefined;
    this.underway = undefined;
    for (const { sequence: wanted, done } of this.waiting.splice(0)) {
      if (wanted <= this.reserved) done();
      else if (failure !== undefined) done(failure);
      else this.reserve(wanted, done);
    }
  }
}

/** Near the end of all sequences they are reserved one by one. */
function ahead(sequence: number): number {
  return Math.max(sequence, Math.min(sequence + AHEAD, LAST_RING_SEQUENCE));
}
