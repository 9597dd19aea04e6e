import { EVENT_QUEUE_LIMIT, type Limit } from '@coterie/contract';

export const UNREAD_EVENTS: Limit = {
  name: 'unread_events',
  what: 'A program was disconnected, because it left too many events unread.',
  hint: "The log contains the program's process id. Make the program read its events faster, or send it fewer events.",
};

/** Bytes that a program may leave unread without a share of the {@link Reserve}. */
export const OWN_UNREAD_BYTES = 128 * 1024;
const MAX_RESERVE_BYTES = 1024 * 1024 * 1024;
const RESERVE_SHARE_OF_MEMORY = 1 / 8;
/**
 * A program that is behind, and begins more than this many messages without reading in between, is assumed not to read.
 */
const MESSAGES_BETWEEN_READS = 16;

/**
 * Decides how much a program may leave unread. A single-threaded program cannot read while it sends, and one call can
 * bring it more than {@link EVENT_QUEUE_LIMIT}: its own message and those of all other senders. So the limit counts
 * from its last sign of life.
 */
export class UnreadBudget {
  /** Bytes of all events for the program, and of those that it is known to have read. */
  private written = 0;
  private read = 0;
  /** Bytes that were unread at its last sign of life. */
  private excused = 0;
  /** Messages that it has begun since it last read. */
  private begun = 0;

  get limit(): number {
    return EVENT_QUEUE_LIMIT + this.excused;
  }

  /** Whether the program has read since it began its last message. */
  get reading(): boolean {
    return this.begun === 0;
  }

  /** Only events count: responses may have a channel of their own, which the program reads all the time. */
  added(eventBytes: number): void {
    this.written += eventBytes;
  }

  /** Records what the program has read. */
  update(unread: number): void {
    if (this.written - unread <= this.read) return;
    this.read = this.written - unread;
    this.excused = unread;
    this.begun = 0;
  }

  /** Called when the program begins a message. */
  begins(): void {
    this.begun++;
  }

  /** Called while the program is in a call that sends. */
  sending(unread: number): void {
    if (this.begun <= MESSAGES_BETWEEN_READS) this.excused = unread;
  }
}

export interface Borrower {
  readonly unread: number;
  /** Disconnects the program, which releases its share. */
  evict(): void;
}

/** Bounds what all programs of a node together leave unread. */
export class Reserve {
  readonly size: number;
  /** The share of each program when it last got a frame. It may have read since. */
  private readonly shares = new Map<Borrower, number>();
  private used = 0;

  /** @param memoryBytes the limit of the node's process */
  constructor(memoryBytes = Infinity) {
    this.size = Math.min(
      MAX_RESERVE_BYTES,
      Math.max(EVENT_QUEUE_LIMIT, memoryBytes * RESERVE_SHARE_OF_MEMORY),
    );
  }

  /** Makes room for `bytes` unread. If there is none, it evicts the programs with the most, perhaps `borrower` too. */
  claim(borrower: Borrower, bytes: number): void {
    this.set(borrower, bytes);
    if (this.used <= this.size) return;
    for (const other of [...this.shares.keys()]) if (other !== borrower) this.set(other, other.unread);
    while (this.used > this.size) {
      const [largest] = [...this.shares].reduce((a, b) => (b[1] > a[1] ? b : a));
      this.release(largest);
      largest.evict();
    }
  }

  release(borrower: Borrower): void {
    this.set(borrower, 0);
  }

  private set(borrower: Borrower, bytes: number): void {
    const share = Math.max(0, bytes - OWN_UNREAD_BYTES);
    this.used += share - (this.shares.get(borrower) ?? 0);
    if (share === 0) this.shares.delete(borrower);
    else this.shares.set(borrower, share);
  }
}
