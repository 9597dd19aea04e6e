/*
 * Numbers the messages of a link, and detects the ones that it receives twice or has missed.
 *
 * Only a missed operation, such as a broadcast or `socketsLeave`, matters to clients. So each message names two earlier
 * operations: the last one that its sender has sent, and the last one that its sender knows of from anybody. The second
 * reveals a gap even if the server that sent the missed operation has stopped since, or has not spoken again yet.
 */
import { randomBytes } from 'node:crypto';
import { OperationLog, type Audience, type Operation } from './operation-log.js';

/** The fields that a link adds to each message. */
export interface Envelope {
  /** The sending link's random id. With `sequence`, it lets receivers drop a message that was sent twice. */
  readonly origin: string;
  readonly sequence: number;
  readonly follows: readonly (readonly [origin: string, sequence: number, ageMs: number])[];
}

/** Operations that were missed before a message. */
export interface Gap {
  /** Clients that were connected at this time, by `Date.now`, may have missed one of the operations. */
  readonly time: number;
  /** The last sequence number of each origin that was accounted for before the gap. */
  readonly known: readonly (readonly [origin: string, sequence: number])[];
}

export class Sequences {
  readonly origin = randomBytes(9).toString('base64url');
  /** The sequence number of the last message that this link has sent. */
  sent = 0;
  /** When a process last joined the group, by `Date.now`. Whatever a new sender sent after that has arrived here. */
  metAt = Infinity;
  readonly log = new OperationLog();
  private own: Operation | undefined;
  private latest: Operation | undefined;
  /** The last sequence number that was delivered from each origin. */
  private readonly delivered = new Map<string, number>();
  /** The last operation of each origin that was reported as missed. */
  private readonly reported = new Map<string, number>();

  /** Returns the envelope of the next message. The number is only used up by `commit`, so a failure leaves no gap. */
  next(): Envelope {
    const { origin, own, latest } = this;
    const ageOf = ({ at }: Operation): number => Math.floor(performance.now() - at);
    const known = [own, latest].filter((each) => each !== undefined);
    const follows = known.map((each) => [each.origin, each.sequence, ageOf(each)] as const);
    return { origin, sequence: this.sent + 1, follows };
  }

  /** @param audience undefined unless the message is an operation */
  commit(audience: Audience | undefined): void {
    this.sent++;
    if (audience === undefined) return;
    this.own = { origin: this.origin, sequence: this.sent, at: performance.now() };
    this.log.add(this.own, this.sent, audience);
  }

  isDuplicate({ origin, sequence }: Envelope): boolean {
    return sequence <= (this.delivered.get(origin) ?? 0);
  }

  /** Records a new message, and returns the gap that it reveals. */
  accept({ origin, sequence, follows }: Envelope, audience: Audience | undefined): Gap | undefined {
    const gap = follows.some(([each, number]) => number > this.knownOf(each))
      ? this.gapOf(follows)
      : undefined;
    this.delivered.set(origin, sequence);
    if (audience === undefined) return gap;
    this.latest = { origin, sequence, at: performance.now() };
    if (origin !== this.origin) this.log.add(this.latest, this.sent, audience);
    return gap;
  }

  private knownOf(origin: string): number {
    if (origin === this.origin) return this.sent;
    return Math.max(this.delivered.get(origin) ?? 0, this.reported.get(origin) ?? 0);
  }

  private gapOf(follows: Envelope['follows']): Gap {
    const origins = new Set([this.origin, ...this.delivered.keys(), ...this.reported.keys()]);
    const known = [...origins].map((origin) => [origin, this.knownOf(origin)] as const);
    let time = -Infinity;
    for (const [origin, sequence, ageMs] of follows) {
      if (sequence <= this.knownOf(origin)) continue;
      this.reported.set(origin, sequence);
      // This link passes the operation on, because it may outlive all the servers that have received it.
      const missed = { origin, sequence, at: performance.now() - ageMs };
      if (missed.at > (this.latest?.at ?? -Infinity)) this.latest = missed;
      this.log.add(missed, this.sent);
      time = Math.max(time, Math.min(this.delivered.has(origin) ? Infinity : this.metAt, Date.now() - ageMs));
    }
    return { time, known };
  }
}
