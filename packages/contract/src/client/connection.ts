import { faultOf, invalidValue } from '../codec/check.js';
import type { Codec } from '../codec/codec.js';
import { CoterieError } from '../diagnostics/coterie-error.js';
import type { NodeId } from '../ring.js';
import { refuseUnknownOptions } from '../portable/check-argument.js';
import { Call } from './call.js';
import { withEffect } from './effect.js';
import { Fifo } from '../portable/fifo.js';
import { EventQueue, type EventQueueOwner } from './event-queue.js';
import type { FrameReader } from './frame-reader.js';
import { EVENT, ID_AT, KIND_AT, RESPONSE, RESPONSE_HEADER } from './frames.js';
import type { Inflow } from './inflow.js';
import { Outbox, encodeFrame } from './outbox.js';
import { type RequestNames, requestName } from './request-name.js';
import { copyError } from './copy-error.js';
import type { StreamSocket } from './stream-socket.js';

const CALL_OPTIONS = ['tail', 'signal', 'pipelined'];
/** Milliseconds that {@link Connection.close} gives the daemon to read what was sent. */
const CLOSE_MS = 1000;
const EVENT_LIMIT = 8192;
const MAX_PIPELINED_REQUESTS = 128;

export interface CallOptions {
  /** Raw bytes to send after the encoded value. */
  readonly tail?: Uint8Array;
  /**
   * When this signal aborts, the call stops waiting. If the request has already been sent, the daemon still handles it,
   * and the client ignores the response.
   */
  readonly signal?: AbortSignal;
  /**
   * If true, the request is sent without waiting for the responses to the pipelined requests that directly precede it.
   * Up to 128 requests can be in flight. Use this option only for requests that the engine answers in order. Default:
   * false.
   */
  readonly pipelined?: boolean;
}

export interface EventOptions {
  /** The maximum number of events buffered for the reader. Default 8,192. */
  readonly limit?: number;
  readonly signal?: AbortSignal;
}

interface Listener {
  readonly codec: Codec<unknown>;
  readonly handler: (event: never) => void;
}

/**
 * A connection to one service of the local daemon. The connection ends when either side closes it, when the daemon
 * stops, or when the daemon sends invalid data. It does not reconnect: {@link closed} reports that it has ended, and
 * you can then call `connect` again. Use a `Channel` to reconnect automatically.
 *
 * Responses and events may contain views of a larger buffer. These views remain valid, but each of them keeps up to 64
 * KiB of memory allocated.
 */
export class Connection implements AsyncDisposable {
  /**
   * Resolves when the connection has ended. The value is the error that ended it, or undefined if {@link close} was
   * called. The promise never rejects.
   */
  readonly closed: Promise<CoterieError | undefined>;

  private readonly socket: StreamSocket;
  private readonly outbox: Outbox;
  /** Requests that wait for their turn, and those that wait for their answers: one, or several that are pipelined. */
  private readonly calls = new Fifo<Call<unknown>>();
  private readonly sent = new Fifo<Call<unknown>>();
  private readonly listeners = new Map<number, readonly Listener[]>();
  /** For each queue of {@link events}: the function that removes its handlers. */
  private readonly queues = new Map<Pick<EventQueue<unknown>, 'end'>, () => void>();
  private readonly fullQueues = new Set<object>();
  private reading = false;
  /** Why the connection accepts no more requests, or undefined while it does. */
  private over: CoterieError | undefined;
  private settleClosed!: (reason: CoterieError | undefined) => void;

  /** Do not call this constructor directly. `connect` calls it after the handshake, while the stream is paused. */
  constructor(
    private readonly inflow: Inflow,
    private readonly reader: FrameReader,
    /** The id of the daemon's node. */
    readonly nodeId: NodeId,
    /** The maximum size of a request in bytes, including its header of 16 bytes. */
    readonly maxMessageSize: number,
    private readonly path: string,
    /** The names of the service's requests, for error messages. */
    private readonly names?: RequestNames | undefined,
  ) {
    const socket = (this.socket = inflow.socket);
    this.closed = new Promise((resolve) => (this.settleClosed = resolve));
    this.outbox = new Outbox(socket, maxMessageSize, names, () => this.adjustFlow());
    inflow.data = (chunk) => {
      this.reader.push(chunk, inflow.lends);
      this.readFrames();
    };
    socket.on('error', (error) => this.lose(`the connection to ${path} failed: ${error.message}`, error));
    socket.on('close', () => {
      this.lose(`the daemon closed the connection to ${path}`);
      this.settleClosed(this.loss);
    });
    // Events may have arrived with the handshake: the caller gets one turn of the event loop to add handlers.
    setImmediate(() => {
      this.readFrames();
      this.reading = true;
      this.adjustFlow();
    });
  }

  /**
   * Sends a request and waits for the response. Requests are sent in order. Each request waits until the previous
   * request has been answered, unless both are `pipelined`. Every error has the property `mayHaveTakenEffect`.
   * @throws ServiceError COTERIE_E_CLIENT_REQUEST if the service refuses the request. `csError` contains the reason.
   * @throws TypeError if `codec` cannot represent the value
   * @throws CoterieError COTERIE_E_CLIENT_TOO_BIG, _OVERFLOW, _PROTOCOL (the response is invalid), _LOST or _CLOSED
   */
  async call<Q, A>(
    id: number,
    codec: Codec<Q>,
    value: Q,
    answer: Codec<A>,
    options: CallOptions = {},
  ): Promise<A> {
    refuseUnknownOptions(options, CALL_OPTIONS);
    const { tail, signal, pipelined = false } = options;
    signal?.throwIfAborted();
    const call = new Call(id, this.frameOf(id, codec, value, tail), answer, this.names, pipelined);
    this.calls.push(call as Call<unknown>);
    this.sendCalls();
    // The call keeps its place: if it was sent, its answer will still arrive.
    const abort = () => call.fail(() => signal?.reason as Error);
    signal?.addEventListener('abort', abort, { once: true });
    try {
      await call.ended;
      return call.result();
    } finally {
      signal?.removeEventListener('abort', abort);
    }
  }

  /**
   * Sends a request to which the service does not respond. The request does not wait for the responses to earlier
   * calls. Requests that are sent in the same turn of the event loop are written together.
   *
   * To signal backpressure, the method returns a promise if more than 1 MiB is waiting for the daemon to read it. Await
   * that promise before you send more. Otherwise, the method returns undefined.
   * @throws TypeError if `codec` cannot represent the value
   * @throws CoterieError COTERIE_E_CLIENT_TOO_BIG, _OVERFLOW (64 MiB are waiting), _LOST or _CLOSED
   */
  send<Q>(id: number, codec: Codec<Q>, value: Q, tail?: Uint8Array): Promise<void> | undefined {
    try {
      this.admit(id, codec, value);
      this.outbox.append(id, codec, value, tail);
    } catch (error) {
      throw withEffect(error, false);
    }
    return this.outbox.backedUp ? this.outbox.drained() : undefined;
  }

  /** Resolves when everything sent so far has left this process. */
  async drained(): Promise<void> {
    if (this.over !== undefined) throw copyError(this.over);
    return this.outbox.drained();
  }

  /** Adds a listener for the events with this `id`. Returns a function that removes the listener. */
  on<E>(id: number, codec: Codec<E>, handler: (event: E) => void): () => void {
    const listener: Listener = { codec, handler };
    this.listeners.set(id, [...(this.listeners.get(id) ?? []), listener]);
    return () => {
      const others = this.listeners.get(id)?.filter((other) => other !== listener) ?? [];
      this.listeners.set(id, others);
    };
  }

  /**
   * Returns an async iterator over future events with this `id`. If the connection is lost, the iterator throws the
   * reason.
   *
   * When the number of buffered events reaches half of `limit`, the connection stops reading, so that further events
   * queue up in the daemon. However, the connection keeps reading while a call is waiting for its response, or if a
   * sender has been blocked for a long time. When the buffer reaches `limit`, the iterator throws
   * COTERIE_E_CLIENT_OVERFLOW. The daemon disconnects a client that leaves too many events unread.
   */
  events<E>(id: number, codec: Codec<E>, options?: EventOptions): AsyncIterableIterator<E, undefined> {
    return this.collect<E>((push) => [this.on(id, codec, push)], options);
  }

  /**
   * Works like {@link events}, but combines events with different ids in the order of their arrival, or yields values
   * that are derived from events. `register` must add listeners that call `push`, and return the functions that remove
   * those listeners.
   */
  collect<E>(
    register: (push: (event: E) => void) => readonly (() => void)[],
    options: EventOptions = {},
  ): AsyncIterableIterator<E, undefined> {
    refuseUnknownOptions(options, ['limit', 'signal']);
    const { limit = EVENT_LIMIT, signal } = options;
    signal?.throwIfAborted();
    const queue = new EventQueue<E>(limit, this.queueOwner);
    if (this.over !== undefined) {
      queue.end(this.loss);
      return queue;
    }
    const stops = register((event) => queue.push(event));
    const abort = () => {
      queue.end(signal?.reason);
      this.queueOwner.left(queue);
    };
    signal?.addEventListener('abort', abort, { once: true });
    this.queues.set(queue, () => {
      for (const stop of stops) stop();
      signal?.removeEventListener('abort', abort);
    });
    return queue;
  }

  /** @internal The socket's file descriptor. Undefined if it is closed, or the daemon is in this process. */
  get descriptor(): number | undefined {
    const descriptor = (this.socket as { _handle?: { fd?: number } | null })._handle?.fd ?? -1;
    return descriptor < 0 ? undefined : descriptor;
  }

  /** Allows the process to exit while the connection is open, like `net.Socket.unref`. */
  unref(): void {
    (this.socket as { unref?(): void }).unref?.();
  }

  /** Closes the connection. Requests that were already sent are flushed if the daemon reads them within a second. */
  async close(): Promise<void> {
    if (this.over === undefined) {
      this.outbox.flush();
      this.finish(new CoterieError('COTERIE_E_CLIENT_CLOSED', `the connection to ${this.path} was closed`));
      this.socket.destroySoon();
      const timeout = setTimeout(() => this.socket.destroy(), CLOSE_MS);
      this.socket.once('close', () => clearTimeout(timeout));
    }
    await this.closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private readonly queueOwner: EventQueueOwner = {
    full: (queue, full) => {
      if (full) this.fullQueues.add(queue);
      else this.fullQueues.delete(queue);
      this.adjustFlow();
    },
    left: (queue) => {
      this.queues.get(queue as EventQueue<unknown>)?.();
      this.queues.delete(queue as EventQueue<unknown>);
      this.fullQueues.delete(queue);
      this.adjustFlow();
    },
  };

  private admit<Q>(id: number, codec: Codec<Q>, value: Q): void {
    if (this.over !== undefined) throw copyError(this.over, requestName(id, this.names));
    const fault = faultOf(codec, value);
    if (fault !== undefined) throw invalidValue(requestName(id, this.names), fault.toString());
  }

  private frameOf<Q>(id: number, codec: Codec<Q>, value: Q, tail: Uint8Array | undefined): Uint8Array {
    try {
      this.admit(id, codec, value);
      const frame = encodeFrame(id, codec, value, tail);
      this.outbox.check(id, frame.length);
      return frame;
    } catch (error) {
      throw withEffect(error, false);
    }
  }

  private readFrames(): void {
    const { reader } = this;
    while (this.over === undefined && reader.next()) {
      const { view, offset, length } = reader;
      const kind = view.getUint32(offset + KIND_AT, true);
      if (kind === EVENT) this.takeEvent(view, offset, length);
      else if (kind === RESPONSE) this.takeResponse(view, offset, length);
      else this.abandon(`a frame of kind ${kind}`);
    }
    if (reader.fault !== undefined) this.abandon(reader.fault);
  }

  private takeEvent(view: DataView, offset: number, length: number): void {
    const id = view.getInt32(offset + ID_AT, true);
    for (const { codec, handler } of this.listeners.get(id) ?? []) {
      const event = codec.decode(view, offset + RESPONSE_HEADER, length - RESPONSE_HEADER);
      if (!event.ok) return this.abandon(`event ${id}: ${event.reason}`);
      try {
        handler(event.value as never);
      } catch (error) {
        // An error of a handler must not stop the reading: it is thrown as errors of event handlers are.
        queueMicrotask(() => {
          throw error;
        });
      }
    }
  }

  private takeResponse(view: DataView, offset: number, length: number): void {
    const call = this.sent.shift();
    if (call === undefined) return this.abandon('an answer to no request');
    call.settle(view, offset, length);
    this.sendCalls();
  }

  /** Sends the calls whose turn has come. Calls that were aborted before their turn are dropped. */
  private sendCalls(): void {
    const { calls, sent } = this;
    for (let call = calls.first; call !== undefined; call = calls.first) {
      const joins = call.pipelined && sent.first?.pipelined === true && sent.length < MAX_PIPELINED_REQUESTS;
      if (sent.length > 0 && !joins && !call.over) break;
      calls.shift();
      if (call.over) continue;
      sent.push(call);
      const frame = call.frame!;
      call.frame = undefined;
      this.outbox.appendFrame(frame);
    }
    this.adjustFlow();
  }

  /**
   * Decides whether to read on. Reading stops while the reader of events is slow. It continues all the same while a
   * call waits for an answer that comes after those events, and while a sender waits: the daemon takes no requests of
   * that kind from a client that leaves much unread, and the sender may be the reader.
   */
  private adjustFlow(): void {
    if (!this.reading || this.over !== undefined) return;
    this.inflow.flow(this.fullQueues.size === 0 || this.sent.length > 0 || this.outbox.stuck);
  }

  /** The daemon has sent something invalid, so all that follows may be invalid too. */
  private abandon(what: string): void {
    if (this.over !== undefined) return;
    this.finish(new CoterieError('COTERIE_E_CLIENT_PROTOCOL', `the daemon at ${this.path} sent ${what}`));
    this.socket.destroy();
  }

  private lose(message: string, cause?: Error): void {
    if (this.over !== undefined) return;
    this.finish(new CoterieError('COTERIE_E_CLIENT_LOST', message, { cause }));
    this.socket.destroy();
  }

  private finish(reason: CoterieError): void {
    this.over = reason;
    for (const call of [...this.sent.drain(), ...this.calls.drain()])
      call.fail(() => withEffect(copyError(reason, call.name), call.frame === undefined));
    for (const [queue, unregister] of this.queues) {
      unregister();
      queue.end(this.loss);
    }
    this.queues.clear();
    this.listeners.clear();
    this.outbox.end(reason);
  }

  /** Why the connection has ended. Undefined if {@link close} has ended it. */
  private get loss(): CoterieError | undefined {
    return this.over?.code === 'COTERIE_E_CLIENT_CLOSED' ? undefined : this.over;
  }
}
