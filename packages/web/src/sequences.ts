/*
 * Numbers the messages of a link, and detects the ones that it receives twice or has missed.
 *
 * Only a missed operation, such as a broadcast or `socketsLeave`, matters to clients. So each message names two earlier
 * operations: the last one that its sender has sent, and the last one that its sender knows of from anybody. The second
 * reveals a gap even if the server that sent the missed operation has stopped since, or has not spoken again yet.
 */
import { randomBytes } from 'node:crypto';

/** The fields that a link adds to each message. Messages of 0.1.7 lack them, and messages of 0.1.8 lack `follows`. */
export interface Envelope {
  /** The sending link's random id. With `sequence`, it lets receivers drop a message that was sent twice. */
  readonly origin: string;
  readonly sequence: number;
  /** The time since the link's previous operation. Release 0.1.8 reads this field, and counts only broadcasts for it. */
  readonly idleMs?: number | undefined;
  readonly follows?: readonly (readonly [origin: string, sequence: number, ageMs: number])[];
}

interface Operation {
  readonly origin: string;
  readonly sequence: number;
  /** The time by the monotonic clock. */
  readonly at: number;
}

export class Sequences {
  readonly origin = randomBytes(9).toString('base64url');
  /** The sequence number of the last message that this link has sent. */
  sent = 0;
  /** When a process last joined the group, by `Date.now`. Whatever a new sender sent after that has arrived here. */
  metAt = Infinity;
  private own: Operation | undefined;
  private latest: Operation | undefined;
  /** The last sequence number that was delivered from each origin. */
  private readonly delivered = new Map<string, number>();
  /** The last operation of each origin that was reported as missed. */
  private readonly reported = new Map<string, number>();

  /** @param missed receives a time, by `Date.now`. Clients that were connected then may have missed an operation. */
  constructor(private readonly missed: (time: number) => void) {}

  /** Returns the envelope of the next message. The number is only used up by `commit`, so a failure leaves no gap. */
  next(): Envelope {
    const { origin, own, latest } = this;
    const ageOf = ({ at }: Operation): number => Math.floor(performance.now() - at);
    const known = [own, latest].filter((each) => each !== undefined);
    const follows = known.map((each) => [each.origin, each.sequence, ageOf(each)] as const);
    return { origin, sequence: this.sent + 1, idleMs: own && ageOf(own), follows };
  }

  commit(isOperation: boolean): void {
    this.sent++;
    if (isOperation) this.own = { origin: this.origin, sequence: this.sent, at: performance.now() };
  }

  /** Reports the operations that were missed before a message. Returns false if the message is a duplicate. */
  accept({ origin, sequence, idleMs, follows }: Envelope, isOperation: boolean): boolean {
    const last = this.delivered.get(origin);
    if (sequence <= (last ?? 0)) return false;
    if (follows !== undefined) for (const each of follows) this.check(...each);
    // Release 0.1.8 does not say what its missing messages were, so each one may have been an operation.
    else if (last !== undefined && sequence > last + 1) this.missed(Infinity);
    else if (last === undefined && idleMs !== undefined) this.check(origin, sequence - 1, idleMs);
    this.delivered.set(origin, sequence);
    if (isOperation) this.latest = { origin, sequence, at: performance.now() };
    return true;
  }

  private check(origin: string, sequence: number, ageMs: number): void {
    const last = this.delivered.get(origin);
    if (origin === this.origin || sequence <= Math.max(last ?? 0, this.reported.get(origin) ?? 0)) return;
    this.reported.set(origin, sequence);
    // This link passes the operation on, because it may outlive all the servers that have received it.
    const at = performance.now() - ageMs;
    if (at > (this.latest?.at ?? -Infinity)) this.latest = { origin, sequence, at };
    this.missed(Math.min(last === undefined ? this.metAt : Infinity, Date.now() - ageMs));
  }
}
