import { sameRing, type NodeId, type RingId } from '@coterie/contract';
import type { Configuration, Totem } from '@coterie/totem';
import { seqLt } from '@coterie/totem/internal';

/** Gets true if every member of the message's ring has it, and false if the ring ended before a member knew that. */
export type StabilityCallback = (stable: boolean) => void;

interface Waiting {
  /** The message's sequence number. Undefined if its ring ended before any member knew of a stable message. */
  readonly seq: number | undefined;
  readonly callback: StabilityCallback;
}

/** The messages of a ring up to this number are stable: every member has them. */
export interface StableLine {
  readonly ring: RingId;
  readonly seq: number;
}

/**
 * Determines which messages are stable. Agreed delivery proves only that this node has a message.
 *
 * When a ring ends, some members may know of more stable messages than others. So the members exchange their numbers at
 * the start of synchronisation, and take the highest. No message of the new ring counts as stable before that. All
 * members that stay together deliver the same messages of a ring before they leave it, so either all of them complete
 * this exchange there, or none does.
 */
export class StableMessages {
  private ring: RingId = { representative: 0, sequence: 0 };
  /** Every member of {@link ring} has its messages up to here. Undefined if no message is known to be stable. */
  private line: number | undefined;
  /** Messages of {@link ring}, in their order. */
  private waiting: Waiting[] = [];
  /** Whether anything has waited on {@link ring}. */
  private used = false;
  /** Messages of earlier rings, in their order. The exchange decides about them. */
  private undecided: Waiting[] = [];
  /** The ring that the exchange is about, and the highest reported number. Undefined if nothing has waited there. */
  private former: { readonly ring: RingId; seq: number | undefined } | undefined;
  /** The members whose reports have not arrived. The exchange is over when this is empty. */
  private readonly silent = new Set<NodeId>();

  constructor(private readonly totem: Pick<Totem, 'delivered'>) {}

  /** Call this during a delivery. The callbacks run in the order of these calls. */
  wait(callback: StabilityCallback): void {
    this.used = true;
    this.waiting.push({ seq: this.totem.delivered, callback });
  }

  /** Called when every member has the messages up to this one. */
  reached(seq: number): void {
    this.line = seq;
    this.release();
  }

  /** This node's report to the members of the new ring, if it has one. */
  get own(): StableLine | undefined {
    const { ring, seq } = this.former ?? {};
    return ring === undefined || seq === undefined ? undefined : { ring, seq };
  }

  configuration({ kind, ring, members }: Configuration): void {
    if (kind === 'transitional') return;
    if (this.silent.size > 0) {
      for (const { callback } of this.waiting) this.undecided.push({ seq: undefined, callback });
    } else {
      this.former = this.used ? { ring: this.ring, seq: this.line } : undefined;
      this.undecided = this.waiting;
    }
    this.ring = ring;
    this.line = undefined;
    this.waiting = [];
    this.used = false;
    this.silent.clear();
    for (const member of members) this.silent.add(member);
  }

  /** Records a member's report about a ring that has ended. */
  record({ ring, seq }: StableLine): void {
    const { former } = this;
    if (former === undefined || !sameRing(former.ring, ring)) return;
    if (former.seq === undefined || seqLt(former.seq, seq)) former.seq = seq;
  }

  /** Records that a member has sent all its reports on this ring. */
  recordAll(from: NodeId, ring: RingId): void {
    if (!sameRing(ring, this.ring) || !this.silent.delete(from) || this.silent.size > 0) return;
    const { undecided } = this;
    const line = this.former?.seq;
    this.undecided = [];
    this.former = undefined;
    for (const { seq, callback } of undecided)
      callback(seq !== undefined && line !== undefined && !seqLt(line, seq));
    this.release();
  }

  /** Calls back the waiters whose messages are known to be stable. */
  release(): void {
    const { line } = this;
    if (line === undefined || this.silent.size > 0) return;
    // One splice: `shift` copies a long array each time, and one message can grant 50,000 locks.
    const unstable = this.waiting.findIndex(({ seq }) => seq === undefined || seqLt(line, seq));
    if (unstable === 0 || this.waiting.length === 0) return;
    for (const { callback } of this.waiting.splice(0, unstable < 0 ? Infinity : unstable)) callback(true);
  }
}
