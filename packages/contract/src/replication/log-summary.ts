import type { Infer } from '../codec/codec.js';
import { list } from '../codec/list.js';
import { safeU64, u32 } from '../codec/scalars.js';
import { struct } from '../codec/struct.js';

/** The number of rings with messages that a log summary covers. */
const MAX_RINGS = 64;

/**
 * Message number `index` of one ring, counted from 1. The nonce distinguishes rings whose numbers repeat after a
 * rollback.
 */
const LogPoint = struct({ ring: safeU64, index: safeU64, nonce: u32 });
export type LogPoint = Infer<typeof LogPoint>;
const START: LogPoint = { ring: 0, index: 0, nonce: 0 };

/** Identifies the messages that produced a durable state, like a Raft log without its entries. */
export const LogSummary = struct({
  /** The first ring that the summary covers. Nothing is known about earlier ones. */
  since: safeU64,
  /**
   * The last message that changed the durable state. `commit`, the commit point, is the last such message known to be
   * acknowledged.
   */
  lastWrite: LogPoint,
  commit: LogPoint,
  forces: u32,
  ringCount: u32,
  /** The last message of each ring. */
  rings: list(LogPoint, 'ringCount'),
});
export type LogSummary = Infer<typeof LogSummary>;

export const EMPTY_LOG: LogSummary = { since: 0, lastWrite: START, commit: START, forces: 0, rings: [] };

/** Returns a summary for a state without a log, which may have been written to at any time before ring `since`. */
export function unknownLog(since: number): LogSummary {
  return { ...EMPTY_LOG, since, lastWrite: { ...START, index: 1 } };
}

/**
 * Whether the log contains `point`, and so, by log matching, everything before it. Returns undefined if the log does
 * not reach back that far.
 */
export function contains(log: LogSummary | undefined, point: LogPoint = START): boolean | undefined {
  if (point.index === 0) return true;
  if (log === undefined || point.ring < Math.max(1, log.since)) return undefined;
  return log.rings.some(
    ({ ring, nonce, index }) => ring === point.ring && nonce === point.nonce && index >= point.index,
  );
}

/** Continues a log on one ring. */
export class RingLog {
  lastWrite: LogPoint;
  commit: LogPoint;
  forces: number;
  private readonly ring: number;
  private index = 0;
  /** The value of {@link lastWrite} before the current message. Undefined if that message cannot count as a write. */
  private before: LogPoint | undefined;

  constructor(
    private readonly base: LogSummary,
    sequence: number = 0,
    private readonly nonce: number = 0,
  ) {
    ({ lastWrite: this.lastWrite, commit: this.commit, forces: this.forces } = base);
    this.ring = Math.max(sequence, base.since, (base.rings.at(-1)?.ring ?? 0) + 1);
  }

  get summary(): LogSummary {
    const { base, ring, index, nonce, lastWrite, commit, forces } = this;
    const all = index === 0 ? base.rings : [...base.rings, { ring, index, nonce }];
    const rings = all.slice(-MAX_RINGS);
    const since = rings.length < all.length ? rings[0]!.ring : base.since;
    return { since, lastWrite, commit, forces, rings };
  }

  delivered(): void {
    this.index++;
    this.before = this.lastWrite;
  }

  /** Records that the current message changes the durable state. */
  wrote(): void {
    const { ring, index, nonce } = this;
    if (this.before === this.lastWrite) this.lastWrite = { ring, index, nonce };
  }

  housekeeping(): void {
    this.lastWrite = this.before ?? this.lastWrite;
    this.before = undefined;
  }

  acknowledged(point: LogPoint): void {
    const isOwn = (point.ring === this.ring && point.nonce === this.nonce) || contains(this.base, point);
    if (isOwn === true && isAfter(point, this.commit)) this.commit = point;
  }
}

/**
 * Positive if `a` is more up to date, as in Raft: its last message is of a later ring, or a later one of the same ring.
 */
export function compareLogs(a: LogSummary | undefined, b: LogSummary | undefined): number {
  const [one = START, other = START] = [a?.rings.at(-1), b?.rings.at(-1)];
  return one.ring - other.ring || one.index - other.index;
}

export function isAfter(a: LogPoint, b: LogPoint): boolean {
  return (a.ring - b.ring || a.index - b.index) > 0;
}
