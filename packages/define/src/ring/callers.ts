import { BySession, type Session } from '@coterie/contract';
import { WINDOW, failure, isSuccess, type CallBatch, type Step } from '../wire/index.js';

/** How long the members remember a disconnected caller, and how many such callers at most. */
const SESSION_RETENTION_MS = 10 * 60_000;
const MAX_ABSENT_CALLERS = 10_000;
/** Characters of the answers that are kept for one caller, and for all absent ones together. */
const MAX_CACHED_CHARS = 4 * 1024 * 1024;
const MAX_ABSENT_CACHED_CHARS = 64 * 1024 * 1024;
/**
 * With more unread characters than this, a caller's next call waits: its answer could evict one that has not
 * arrived.
 */
export const MAX_UNREAD_CHARS = 3_000_000;

const NO_CALLERS: readonly string[] = [];
const DROPPED = failure({ kind: 'UNANSWERED', message: 'it has taken effect, but its answer was not kept' });

/** What all members know of a client. */
export interface CallerRecord {
  readonly id: string;
  /** Undefined while the caller is disconnected, which it has been since `left`. */
  session: Session | undefined;
  left: number;
  /** The number of the caller's last call that has run. */
  last: number;
  /** The answers up to that call which the caller may still lack, and their characters. */
  readonly answers: string[];
  size: number;
}

export interface SavedCallers {
  readonly records: readonly CallerRecord[];
  readonly gone: readonly string[];
}

/**
 * Makes calls take effect once, as client sessions do in Raft: a call runs only if it is its caller's next
 * one, and a retry gets the cached answer. A caller that was forgotten is refused, and retries nothing.
 */
export class Callers {
  /** Callers for which `gone` has yet to run. */
  readonly gone: string[] = [];
  /**
   * Called for each change of a record. `moved` means that the record is now the last of the present or of
   * the absent ones.
   */
  changed: ((id: string, moved: boolean) => void) | undefined;
  private readonly present = new Map<string, CallerRecord>();
  private readonly bySession = new BySession<CallerRecord>();
  /** The disconnected callers, in the order in which they left. */
  private readonly absent = new Map<string, CallerRecord>();
  private absentSize = 0;

  restore({ records, gone }: SavedCallers): void {
    for (const record of records) this.add(record);
    for (const id of gone) this.gone.push(id);
  }

  save(): SavedCallers {
    return { records: [...this.present.values(), ...this.absent.values()], gone: this.gone };
  }

  get size(): number {
    return this.present.size + this.absent.size;
  }

  get sessions(): Session[] {
    return Array.from(this.present.values(), ({ session }) => session!);
  }

  of(session: Session): CallerRecord | undefined {
    return this.bySession.get(session);
  }

  get(id: string): CallerRecord | undefined {
    return this.present.get(id) ?? this.absent.get(id);
  }

  /** Applies the steps that begin and end sessions. Returns false if an `attach` was refused. */
  apply(step: Step, now: number): boolean {
    const { kind, session } = step;
    if (kind === 'attach') return this.attach(step.callerId, session, step.mustBeKnown, now);
    if (kind === 'leave') this.forget(this.end(session, now) ?? '');
    if (kind === 'ended') this.end(session, now);
    return true;
  }

  /**
   * Returns the answers to `count` calls, or undefined if they are out of order.
   * @param answer called for each call that has not run before. It returns undefined to skip that call and
   * the rest.
   */
  run(
    session: Session,
    { firstCall, oldestPending }: Omit<CallBatch, 'lines'>,
    count: number,
    answer: (at: number, record: CallerRecord) => string | undefined,
  ): string[] | undefined {
    const record = this.of(session);
    if (record === undefined || firstCall < oldestPending) return undefined;
    this.changed?.(record.id, false);
    acknowledge(record, oldestPending);
    // An earlier call was refused. The caller sends them again in their order.
    if (firstCall > record.last + 1) return undefined;
    const answers: string[] = [];
    for (let at = 0; at < count; at++) {
      const isRepeated = firstCall + at <= record.last;
      const line = isRepeated ? cachedAnswer(record, firstCall + at) : answer(at, record);
      if (line === undefined) break;
      if (!isRepeated) cacheAnswer(record, line);
      answers.push(line);
    }
    return answers;
  }

  /** Makes this session the caller's only one. Returns false if the caller has to be `known`, and is not. */
  private attach(id: string, { node, life, client }: Session, known: boolean, now: number): boolean {
    const session = { node, life, client };
    if (this.of(session)?.id === id) return true;
    this.end(session, now);
    const earlier = this.present.get(id)?.session;
    if (earlier !== undefined) this.end(earlier, now);
    const record = this.absent.get(id);
    if (record === undefined && known) return false;
    this.forget(id);
    this.add({ id, last: 0, answers: [], size: 0, ...record, session, left: 0 });
    return true;
  }

  /** Returns the id of the caller that had this session. */
  end(session: Session, now: number): string | undefined {
    const record = this.of(session);
    if (record === undefined) return undefined;
    this.bySession.delete(session);
    this.present.delete(record.id);
    this.add({ ...record, session: undefined, left: now });
    this.gone.push(record.id);
    return record.id;
  }

  /** Follows a shift of the engine's time, which does not count as absence. */
  shift(byMs: number): void {
    for (const record of this.absent.values()) {
      record.left += byMs;
      this.changed?.(record.id, false);
    }
  }

  private forget(id: string): void {
    this.absentSize -= this.absent.get(id)?.size ?? 0;
    if (this.absent.delete(id)) this.changed?.(id, false);
  }

  /**
   * Returns the callers for which `gone` runs now. Their absence counts from here, because a session ends without a
   * time.
   */
  takeGone(now: number): readonly string[] {
    const { absent } = this;
    if (absent.size === 0 && this.gone.length === 0) return NO_CALLERS;
    const gone = this.gone.splice(0);
    for (const id of gone) {
      const record = absent.get(id);
      if (record === undefined) continue;
      record.left = now;
      this.changed?.(id, false);
    }

    for (const { id, left } of absent.values()) {
      const isOverLimit = absent.size > MAX_ABSENT_CALLERS || this.absentSize > MAX_ABSENT_CACHED_CHARS;
      if (!isOverLimit && now < left + SESSION_RETENTION_MS) break;
      this.forget(id);
    }
    return gone;
  }

  private add(record: CallerRecord): void {
    this.changed?.(record.id, true);
    if (record.session === undefined) {
      this.absent.set(record.id, record);
      this.absentSize += record.size;
    } else {
      this.present.set(record.id, record);
      this.bySession.set(record.session, record);
    }
  }
}

/**
 * Characters of the kept results from call `floor` on. The texts of errors differ between versions of Node.js, so they
 * do not count.
 */
export function unreadChars({ answers, last }: CallerRecord, floor: number): number {
  let chars = 0;
  for (let at = Math.max(0, answers.length - 1 - (last - floor)); at < answers.length; at++)
    if (isSuccess(answers[at]!)) chars += answers[at]!.length;
  return chars;
}

/** The caller waits for no call below `floor`: it has their answers, or has abandoned them. */
function acknowledge(record: CallerRecord, floor: number): void {
  drop(record, floor - 1 - (record.last - record.answers.length));
  record.last = Math.max(record.last, floor - 1);
}

/** Notes the answer to the caller's next call. */
function cacheAnswer(record: CallerRecord, answer: string): void {
  record.last++;
  record.answers.push(answer);
  record.size += answer.length;
  while (record.answers.length > WINDOW || record.size > MAX_CACHED_CHARS) drop(record, 1);
}

/** The answer to a call that has run. */
function cachedAnswer({ answers, last }: CallerRecord, number: number): string {
  return answers[answers.length - 1 - (last - number)] ?? DROPPED;
}

function drop(record: CallerRecord, count: number): void {
  if (count > 0) for (const answer of record.answers.splice(0, count)) record.size -= answer.length;
}
