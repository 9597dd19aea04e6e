import { sameRing, type NodeId, type RingId } from '@coterie/contract';
import type { Configuration, Totem } from '@coterie/totem';

/** Gets true if every member of the message's ring has it, and false if the ring ended before a member knew that. */
export type Tell = (stable: boolean) => void;

interface Waiting {
  /** Its number on its ring; undefined: that ring has ended before any member called one of its messages stable. */
  readonly seq: number | undefined;
  readonly tell: Tell;
}

/** The messages of a ring up to this number are stable: every member has them. */
export interface StableLine {
  readonly ring: RingId;
  readonly seq: number;
}

/**
 * Tells which messages are stable. Agreed delivery tells a node that it has a message, and nothing about the others.
 *
 * When a ring ends, some members may know of more stable messages than others. So the members tell each other at the start of
 * synchronisation, and take the highest number. Nobody calls a message of the new ring stable before that. All members that
 * stay together deliver the same messages of a ring before they leave it, so they all complete this exchange there, or none does.
 */
export class StableMessages {
  private ring: RingId = { representative: 0, sequence: 0 };
  /** Every member of {@link ring} has its messages up to here. Undefined: this node knows of none. */
  private line: number | undefined;
  /** Messages of {@link ring}, in their order. */
  private waiting: Waiting[] = [];
  /** Something has waited on {@link ring}. */
  private used = false;
  /** Messages of earlier rings, in their order. The exchange decides about them. */
  private undecided: Waiting[] = [];
  /** The ring that the exchange is about, and the highest number that was told. Undefined: nothing has waited there. */
  private former: { readonly ring: RingId; seq: number | undefined } | undefined;
  /** The members whose part of the exchange has not come. Empty: it is over. */
  private readonly silent = new Set<NodeId>();

  constructor(private readonly totem: Pick<Totem, 'delivered'>) {}

  /** To be called while a message is delivered. Those who wait are told in the order of the calls. */
  wait(tell: Tell): void {
    this.used = true;
    this.waiting.push({ seq: this.totem.delivered, tell });
  }

  /** The ring knows that every member has its messages up to this one. */
  reached(seq: number): void {
    this.line = seq;
    this.release();
  }

  /** What this node has to tell the members of the new ring. Undefined: nothing. */
  get own(): StableLine | undefined {
    const { ring, seq } = this.former ?? {};
    return ring === undefined || seq === undefined ? undefined : { ring, seq };
  }

  configuration({ kind, ring, members }: Configuration): void {
    if (kind === 'transitional') return;
    if (this.silent.size > 0) {
      for (const { tell } of this.waiting) this.undecided.push({ seq: undefined, tell });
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

  /** A member has told what it knows about a ring that has ended. */
  heard({ ring, seq }: StableLine): void {
    const { former } = this;
    if (former === undefined || !sameRing(former.ring, ring)) return;
    if (former.seq === undefined || isBefore(former.seq, seq)) former.seq = seq;
  }

  /** This member has told all that it has to tell on this ring. */
  heardAll(from: NodeId, ring: RingId): void {
    if (!sameRing(ring, this.ring) || !this.silent.delete(from) || this.silent.size > 0) return;
    const { undecided } = this;
    const line = this.former?.seq;
    this.undecided = [];
    this.former = undefined;
    for (const { seq, tell } of undecided)
      tell(seq !== undefined && line !== undefined && !isBefore(line, seq));
    this.release();
  }

  /** Tells those whose messages are known to be stable. */
  release(): void {
    const { line } = this;
    if (line === undefined || this.silent.size > 0) return;
    // One splice: `shift` copies a long array each time, and one message can grant 50,000 locks.
    const unstable = this.waiting.findIndex(({ seq }) => seq === undefined || isBefore(line, seq));
    if (unstable === 0 || this.waiting.length === 0) return;
    for (const { tell } of this.waiting.splice(0, unstable < 0 ? Infinity : unstable)) tell(true);
  }
}

/** Numbers of messages wrap around. */
function isBefore(a: number, b: number): boolean {
  return ((a - b) | 0) < 0;
}
