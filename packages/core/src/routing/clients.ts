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
import { Backlog, OWN_BACKLOG, type Borrower, type Reserve } from './backlog.js';
import { Pace } from './pace.js';

/** Header of a response or event: i32 id at 0, i32 size at 8, i32 error at 16. */
const HEADER = 24;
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
  /** True: the engine has answered the request that it is handling. */
  answered = false;
  /** True: the client waits for the answer to a request that others are in front of. */
  awaiting = false;
  /** Why its connection ends: as in `Observations.disconnected`. */
  ending: keyof Observations['disconnected'] = 'left';
  lastRequest = 0;
  /** The answers to requests that have failed while earlier ones wait for theirs. */
  private failed: Map<number, () => void> | undefined;
  /** The requests whose outcomes call hooks wait for, by number. */
  private monitored: Map<number, MonitoredCall> | undefined;
  /** Requests that the engine has not refused, and events. */
  private dealings = 0;
  private open = true;
  private readonly pace = new Pace();
  private readonly backlog = new Backlog();
  /** True: its latest message was answered with TRY_AGAIN, to make it read. */
  private prompted = false;
  /** Bytes that were written to the connection, and those of them that the client had read when it last spent. */
  private written = 0;
  private read = 0;
  /** The memory that the front-end has returned last. It returns the same block again and again. */
  private memory = new Uint8Array(0);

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

  /** The engine has told it nothing and owes it nothing. */
  get stranger(): boolean {
    return this.dealings === 0;
  }

  /** Its next request has come. */
  asks(): void {
    this.dealings++;
  }

  respond<T>(id: number, error: CsError, codec?: Codec<T>, value?: T, tail?: Uint8Array): void {
    this.answered = true;
    this.awaiting = false;
    if (error !== CsError.OK) this.dealings--;
    this.send('response', id, error, codec, value, tail);
    if (this.monitored !== undefined) this.endMonitored(this.monitored, error);
    if (this.failed !== undefined) this.answerFailed();
  }

  /** A request has come that needs an answer. Answers have no ids: they go out in the order of the requests. */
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
    this.dealings++;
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

  /** It reads nothing while it waits for an answer. */
  get blocking(): boolean {
    return this.connection.blocking ?? false;
  }

  /** True: it has read since it began its last message, and without being told to. */
  readsBetweenMessages(): boolean {
    this.backlog.update(this.unread);
    return this.backlog.reading && !this.prompted;
  }

  /** Its turn to send has come, whatever it has sent before. */
  forgive(): void {
    this.pace.reset();
  }

  /** Refuses a message, so that the program gets out of its call and can read. */
  prompt(): void {
    this.prompted = true;
    this.counts.overload++;
    this.asks();
    this.respond(0, CsError.TRY_AGAIN);
  }

  /** It sends a message, or with `continued` a further part of one. */
  sends(continued: boolean): void {
    this.prompted = false;
    if (!this.behind) return;
    const { backlog, unread } = this;
    backlog.update(unread);
    if (!continued) backlog.begins();
    backlog.sending(unread);
  }

  /** Milliseconds until it may add to the traffic again. */
  wait(now: number): number {
    return this.pace.wait(now);
  }

  /** It has added so many bytes to the traffic. Only those count that exceed what it has read meanwhile. */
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

  /** The connection has ended. */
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
    const head = HEADER + (codec === undefined ? 0 : codec.size(value as T));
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
    codec?.encode(value as T, view, offset + HEADER);
    if (tail !== undefined) this.bytesOf(view).set(tail, view.byteOffset + offset + head);
    this.connection.commit();
    this.written += size;
    if (kind === 'event') {
      this.backlog.added(size);
      this.counts.dispatched++;
    } else this.counts.responses++;
    return true;
  }

  /** Returns room for a frame. Undefined: there was none, and the program is disconnected. */
  private room(kind: 'response' | 'event', size: number): { view: DataView; offset: number } | undefined {
    const { backlog, unread } = this;
    backlog.update(unread);
    if (this.counts.paused) backlog.sending(unread);
    const wanted = unread + size;
    if (wanted > OWN_BACKLOG && wanted <= backlog.limit) this.reserve.claim(this, wanted);
    if (!this.open) return undefined;
    const room = this.connection.reserve(kind, size, backlog.limit);
    if (room !== undefined) return room;
    if (size > MAX_FRAME_BYTES)
      this.close(`its engine has a frame of ${size} bytes for it, which is too long`);
    else this.end(`it does not read: ${this.waiting()} for it`, 'behind');
    return undefined;
  }

  private bytesOf({ buffer }: DataView): Uint8Array {
    if (this.memory.buffer !== buffer) this.memory = new Uint8Array(buffer as ArrayBuffer);
    return this.memory;
  }
}

/** The connections of one engine. */
export class EngineClients extends Set<LocalClient> implements Clients {
  dispatch<T>(id: number, codec: Codec<T>, value: T, tail?: Uint8Array): void {
    for (const client of this) client.dispatch(id, codec, value, tail);
  }
}
