import type { Client, Refusals, Session } from '@coterie/contract';
import { MAX_UNREAD_CHARS, unreadChars, type CallerRecord } from '../callers.js';
import { QUEUED_CALLS } from '../limits/refusals.js';
import { refuse } from '../replies.js';
import { encodePart } from '../../storage/keys.js';
import { Prefix, firstWith } from '../../storage/keyspace.js';
import { callsIn, decodeContext, type CallBatch } from '../../wire/index.js';
import type { Batch } from './batch.js';

/** The limit for the calls that wait on a node. Each call counts as its text plus an overhead. */
const MAX_QUEUED_CHARS = 64 * 1024 * 1024;
const CALL_OVERHEAD_CHARS = 200;

/** Consecutive calls of a client. */
export interface Queued {
  readonly client: Client;
  readonly session: Session;
  readonly oldestPending: number;
  /** When the calls arrived, by the monotonic clock. */
  readonly arrived: number;
  /** By the number of the call, the name of the operator for whom the client has made it. */
  readonly operators: ReadonlyMap<number, string> | undefined;
  first: number;
  readonly lines: string[];
  /** How many of the calls are in the record that is in flight. */
  sent: number;
}

/** What a batch has taken of queued calls. With a `refusal`, their client has to send the rest again. */
export interface Taken {
  readonly queued: Queued;
  readonly count: number;
  readonly refusal: { readonly waitReason?: string } | undefined;
}

/** Returns the answer, or what the call has to wait for. */
export type RunCall = (
  line: string,
  caller: string,
  number: number,
  queued: Queued,
) => string | { readonly blocked: string };

/** A caller as it will be once the batch is committed. */
interface Progress {
  last: number;
  unread: number;
}

/** The commands of this node's clients, from their arrival until a record with their effects is committed. */
export class CallQueue {
  private readonly queue = new Set<Queued>();
  private underway: readonly Taken[] = [];
  private chars = 0;

  constructor(private readonly refusals: Refusals | undefined) {}

  get isEmpty(): boolean {
    return this.queue.size === 0;
  }

  add(
    client: Client,
    session: Session,
    batch: CallBatch,
    arrived: number,
    contexts?: readonly string[],
  ): void {
    const { firstCall: first, oldestPending } = batch;
    const lines = callsIn(batch.lines);
    if (this.chars > MAX_QUEUED_CHARS) {
      this.refusals?.report(QUEUED_CALLS);
      return refuse(client, first, lines.length, 'too many calls wait on the node');
    }
    this.chars += charsOf(lines);
    const operators = contexts && operatorsOf(first, contexts.slice(0, lines.length));
    this.queue.add({ client, session, first, oldestPending, arrived, operators, lines, sent: 0 });
  }

  drop(client: Client): void {
    for (const queued of this.queue) if (queued.client === client) this.remove(queued, 0, Infinity);
  }

  /** Makes all clients resend their calls. The calls in flight may have taken effect. */
  refuseAll(): void {
    for (const queued of this.queue) {
      refuse(queued.client, queued.first + queued.sent, queued.lines.length - queued.sent);
      this.remove(queued, 0, Infinity);
    }
  }

  /**
   * Runs calls while the batch has room. It decides as `Callers.run` will on all members, and changes only the batch.
   */
  fill(batch: Batch, run: RunCall): Taken[] {
    const taken: Taken[] = [];
    const progress = new Map<CallerRecord, Progress>();
    const anyGone = firstWith(batch.writes, Prefix.gone) !== undefined;
    for (const queued of this.queue) {
      if (!batch.hasRoom) break;
      const { session, first, oldestPending, lines } = queued;
      const caller = batch.machine.callers.of(session);
      const known =
        caller && (progress.get(caller) ?? { last: caller.last, unread: unreadChars(caller, oldestPending) });
      if (
        caller === undefined ||
        known === undefined ||
        first < oldestPending ||
        first > Math.max(known.last + 1, oldestPending)
      ) {
        taken.push({ queued, count: 0, refusal: {} });
        continue;
      }
      progress.set(caller, known);
      let waitReason =
        anyGone && batch.writes.get(Prefix.gone + encodePart(caller.id)) !== undefined
          ? '"gone" has yet to run for its earlier connection'
          : undefined;
      let count = 0;
      while (waitReason === undefined && count < lines.length && (count === 0 || batch.hasRoom)) {
        if (first + count > known.last) {
          const answer =
            known.unread > MAX_UNREAD_CHARS
              ? { blocked: 'the client has yet to read earlier answers' }
              : run(lines[count]!, caller.id, first + count, queued);
          if (typeof answer !== 'string') {
            waitReason = answer.blocked;
            break;
          }
          batch.addAnswer(answer);
          known.last = first + count;
          known.unread += answer.length;
        }
        count++;
      }
      if (count > 0) batch.addGroup([session.client, session.life, first, oldestPending, count]);
      taken.push({ queued, count, refusal: waitReason === undefined ? undefined : { waitReason } });
    }
    return taken;
  }

  /** Called when the record of the batch was sent. */
  sent(taken: readonly Taken[]): void {
    this.underway = taken;
    for (const { queued, count, refusal } of taken) {
      queued.sent = count;
      if (refusal === undefined) continue;
      refuse(queued.client, queued.first + count, queued.lines.length - count, refusal.waitReason);
      this.remove(queued, count, Infinity);
    }
  }

  /** Called when the record was delivered. The calls of a stale record run again. */
  settled(committed: boolean): void {
    for (const { queued, count } of this.underway) {
      queued.sent = 0;
      if (!committed) continue;
      queued.first += count;
      this.remove(queued, 0, count);
    }
    this.underway = [];
  }

  private remove(queued: Queued, from: number, count: number): void {
    this.chars -= charsOf(queued.lines.splice(from, count));
    if (queued.lines.length === 0) this.queue.delete(queued);
  }
}

function operatorsOf(first: number, contexts: readonly string[]): Map<number, string> {
  const operators = new Map<number, string>();
  contexts.forEach((context, at) => {
    // Most contexts have only a trace, which follows a tab.
    const operator = context[0] === '\t' ? undefined : decodeContext(context).operator;
    if (operator !== undefined) operators.set(first + at, operator);
  });
  return operators;
}

function charsOf(lines: readonly string[]): number {
  return lines.reduce((sum, { length }) => sum + length + CALL_OVERHEAD_CHARS, 0);
}
