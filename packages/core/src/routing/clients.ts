import {
  type Clients,
  type Codec,
  type Connection,
  CsError,
  csErrorName,
  EVENT_QUEUE_LIMIT,
  type Observations,
  raw,
} from '@coterie/contract';
import type { MonitoredCall } from '@coterie/contract/host';
import { REFUSED_ID } from '@coterie/contract/internal';
import { ConnectionCounts, type CountedConnection } from '@coterie/observe';
import type { Answerable } from '../engines/callers.js';
import { OWN_UNREAD_BYTES, UnreadBudget, type Borrower, type Reserve } from './unread-budget.js';
import { Pace } from './pace.js';

/** The size of the header of a response or an event: i32 id at 0, i32 size at 8, i32 error at 16. */
const HEADER_BYTES = 24;
/** No front-end takes a longer frame. */
const MAX_FRAME_BYTES = 1024 * 1024 + 64 * 1024;
const MIB = 1024 * 1024;

/** One connection, as its engine uses it. */
export class LocalClient implements Answerable, CountedConnection, Borrower {
  readOnly = true;
  readonly pid: number;
  readonly uid: number;
  readonly gid: number;
  /** Whether it is a plugin of this node. */
  readonly internal: boolean;
  state: unknown = undefined;
  readonly counts = new ConnectionCounts();
  /** Whether the engine has answered the request that it is handling. */
  answered = false;
  /** Whether the client waits for the answer to a request that is queued behind others. */
  awaiting = false;
  /** Why its connection ends: as in `Observations.disconnected`. */
  ending: keyof Observations['disconnected'] = 'left';
  lastRequest = 0;
  onErrorResponse: ((id: number, error: CsError) => void) | undefined;
  /** The answers to requests that have failed while earlier ones wait for theirs. */
  private failed: Map<number, () => void> | undefined;
  /** The requests whose outcomes call hooks wait for, by number. */
  private monitored: Map<number, MonitoredCall> | undefined;
  /** The number of events, and of requests that the engine has not refused. */
  private served = 0;
  private open = true;
  /** Throttles the client while it reads slowly. */
  readonly pace = new Pace();
  private readonly budget = new UnreadBudget();
  /** Whether its latest message was answered with TRY_AGAIN, to make it read. */
  private prompted = false;
  /** The bytes written to the connection, and how many of them the client had read at the last call of `spend`. */
  private written = 0;
  private read = 0;
  /** The block that the front-end returned last. It usually returns the same one. */
  private block: DataView | undefined;
  private memory: Uint8Array = new Uint8Array(0);

  constructor(
    readonly id: number,
    private readonly connection: Connection,
    private readonly reserve: Reserve,
    /** Called when the daemon has ended the connection. */
    private readonly disconnected: (client: LocalClient, reason: string) => void,
  ) {
    ({ pid: this.pid, uid: this.uid, gid: this.gid } = connection.peer);
    this.internal = connection.internal ?? false;
  }

  /** Whether the engine has sent the client nothing, and owes it no answer. */
  get isUnserved(): boolean {
    return this.served === 0;
  }

  /** Called when the client's next request has arrived. */
  asks(): void {
    this.served++;
  }

  respond<T>(id: number, error: CsError, codec?: Codec<T>, value?: T, tail?: Uint8Array): void {
    this.answered = true;
    this.awaiting = false;
    if (error !== CsError.OK) this.served--;
    this.send('response', id, error, codec, value, tail);
    if (error !== CsError.OK) this.onErrorResponse?.(id, error);
    if (this.monitored !== undefined) this.endMonitored(this.monitored, error);
    if (this.failed !== undefined) this.answerFailed();
  }

  /** Called for a request that needs an answer. Answers have no ids, and are sent in the order of the requests. */
  expects(): void {
    this.answered = false;
    this.lastRequest = Math.max(this.lastRequest, this.counts.responses) + 1;
  }

  fail(request: number, reason: string): void {
    // A message has only the lower 32 bits of the number.
    const number = this.lastRequest - ((this.lastRequest - request) >>> 0);
    this.answerInTurn(number, () => this.respond(0, CsError.LIBRARY, raw, Buffer.from(reason)));
  }

  /** Ends the call when the latest request has its answer. */
  monitor(call: MonitoredCall): void {
    (this.monitored ??= new Map()).set(this.lastRequest, call);
  }

  /** Refuses the latest request for a call hook. corosync's libraries have no room for the reason. */
  refuse(reason: string): void {
    const body = Buffer.from(this.blocking ? '' : reason);
    this.answerInTurn(this.lastRequest, () => this.respond(REFUSED_ID, CsError.ACCESS, raw, body));
  }

  private answerInTurn(number: number, answer: () => void): void {
    if (number > this.counts.responses) (this.failed ??= new Map()).set(number, answer);
    this.answerFailed();
  }

  private answerFailed(): void {
    const next = this.counts.responses + 1;
    const answer = this.failed?.get(next);
    if (this.failed?.delete(next)) answer!();
  }

  private endMonitored(monitored: Map<number, MonitoredCall>, error: CsError): void {
    for (const [number, call] of monitored) {
      if (number > this.counts.responses) return;
      monitored.delete(number);
      if (error === CsError.OK) call.end('ok');
      else call.end('failed', csErrorName(error));
    }
  }

  dispatch<T>(id: number, codec: Codec<T>, value: T, tail?: Uint8Array): boolean {
    this.served++;
    return this.send('event', id, CsError.OK, codec, value, tail);
  }

  close(reason: string): void {
    this.end(reason, 'closed');
  }

  evict(): void {
    const shared = `all programs together have used up the reserve of ${Math.round(this.reserve.size / MIB)} MiB`;
    this.end(`it reads too slowly: ${this.waiting()} for it, and ${shared}`, 'behind');
  }

  private waiting(): string {
    return `${Math.round((this.connection.unread ?? EVENT_QUEUE_LIMIT) / MIB)} MiB are waiting`;
  }

  private end(reason: string, ending: 'behind' | 'closed'): void {
    if (!this.open) return;
    this.ending = ending;
    this.open = false;
    this.disconnected(this, reason);
  }

  get behind(): boolean {
    return this.connection.behind;
  }

  get unread(): number {
    return this.connection.unread ?? 0;
  }

  /** Whether the client reads no events while it waits for an answer. */
  get blocking(): boolean {
    return this.connection.blocking ?? false;
  }

  /** Returns whether the client has read since it began its last message, without being prompted. */
  readsBetweenMessages(): boolean {
    this.budget.update(this.unread);
    return this.budget.reading && !this.prompted;
  }

  /** Refuses a message, so that the program returns from its call and can read. */
  prompt(): void {
    this.prompted = true;
    this.counts.overload++;
    this.asks();
    this.respond(0, CsError.TRY_AGAIN);
  }

  /** Called when the client sends a message, or with `continued` a further part of one. */
  sends(continued: boolean): void {
    this.prompted = false;
    if (!this.behind) return;
    const { budget, unread } = this;
    budget.update(unread);
    if (!continued) budget.begins();
    budget.sending(unread);
  }

  /** Charges the client for the traffic that it has caused, as far as that exceeds what it has read meanwhile. */
  spend(bytes: number, now: number): void {
    const read = this.written - (this.connection.unread ?? this.written);
    this.pace.spend(Math.max(0, bytes - (read - this.read)), now);
    this.read = read;
  }

  pause(paused: boolean): void {
    if (!this.open) return;
    if (this.counts.paused !== paused) {
      this.counts.paused = paused;
      this.counts.flowControls++;
    }
    this.connection.pause(paused);
  }

  /** Called when the connection has ended. */
  gone(): void {
    this.open = false;
    this.reserve.release(this);
    for (const call of this.monitored?.values() ?? []) call.end('unknown');
    this.monitored = undefined;
  }

  private send<T>(
    kind: 'response' | 'event',
    id: number,
    error: CsError,
    codec: Codec<T> | undefined,
    value: T | undefined,
    tail: Uint8Array | undefined,
  ): boolean {
    if (!this.open) return false;
    const head = HEADER_BYTES + (codec === undefined ? 0 : codec.size(value as T));
    const size = head + (tail?.length ?? 0);
    const room = this.room(kind, size);
    if (room === undefined) return false;
    const { view, offset } = room;
    view.setInt32(offset, id, true);
    view.setInt32(offset + 4, 0, true);
    view.setInt32(offset + 8, size, true);
    view.setInt32(offset + 12, 0, true);
    view.setInt32(offset + 16, error, true);
    view.setInt32(offset + 20, 0, true);
    codec?.encode(value as T, view, offset + HEADER_BYTES);
    if (tail !== undefined) this.bytesOf(view).set(tail, offset + head);
    this.connection.commit();
    this.written += size;
    if (kind === 'event') {
      this.budget.added(size);
      this.counts.dispatched++;
    } else this.counts.responses++;
    return true;
  }

  /** Reserves room for a frame. If there is none, it disconnects the program and returns undefined. */
  private room(kind: 'response' | 'event', size: number): { view: DataView; offset: number } | undefined {
    const { budget, unread } = this;
    budget.update(unread);
    if (this.counts.paused) budget.sending(unread);
    const wanted = unread + size;
    if (wanted > OWN_UNREAD_BYTES && wanted <= budget.limit) this.reserve.claim(this, wanted);
    if (!this.open) return undefined;
    const room = this.connection.reserve(kind, size, budget.limit);
    if (room !== undefined) return room;
    if (size > MAX_FRAME_BYTES)
      this.close(`its engine has a frame of ${size} bytes for it, which is too long`);
    else this.end(`it does not read: ${this.waiting()} for it`, 'behind');
    return undefined;
  }

  private bytesOf(view: DataView): Uint8Array {
    if (view !== this.block) this.memory = new Uint8Array(view.buffer, view.byteOffset);
    this.block = view;
    return this.memory;
  }
}

/** The connections of one engine. */
export class EngineClients extends Set<LocalClient> implements Clients {
  dispatch<T>(id: number, codec: Codec<T>, value: T, tail?: Uint8Array): void {
    for (const client of this) client.dispatch(id, codec, value, tail);
  }
}
