import {
  BEHIND,
  CsError,
  EVENT_QUEUE_LIMIT,
  type ClientRouter,
  type Codec,
  type Connection,
  type Peer,
} from '@coterie/sdk';
import { clientOn, type EngineClient, type EngineDescription, type UseOptions } from '@coterie/sdk/define';
import { Arena } from './arena.js';
import type { SimulatedProcess } from './process.js';
import { ProgramHost } from './program-host.js';

const REQUEST_HEADER = 16;
const HEADER = 24;
/** Milliseconds from one end of a connection to the other. */
const LATENCY = 0.02;
const arena = new Arena();

/** A message that a client receives from the daemon: either a response or an event. */
export interface Frame {
  readonly kind: 'response' | 'event';
  readonly id: number;
  readonly error: CsError;
  readonly body: DataView;
}

/** A request or a frame on its way. */
interface Bytes {
  readonly view: DataView;
  readonly offset: number;
  readonly length: number;
}

/**
 * A program that is connected to one engine of a simulated node. It sends requests and receives raw frames, in the same
 * way as a front-end does.
 */
export class SimulatedClient {
  /** The `CsError` number and the reason if the daemon refused the connection, or undefined if it accepted it. */
  readonly refused: { error: number; reason: string } | undefined;
  /**
   * The reason why the connection was closed, or undefined while it is open. The reason is `lost` if the daemon has
   * ended.
   */
  closed: string | undefined;
  /** Called for each frame that the program receives, in order. */
  onFrame: (frame: Frame) => void = () => undefined;
  onClosed: () => void = () => undefined;
  /** Milliseconds that reading one frame takes; Infinity: the program does not read. Set it with {@link read}. */
  private pace = 0;
  private handle: number | undefined;
  private readonly requests: Bytes[] = [];
  private held = false;
  private readonly inbox: (Bytes & { readonly kind: Frame['kind'] })[] = [];
  private unread = 0;
  private reading = false;

  /** Do not call this constructor directly. Use `SimulatedNode.connect` instead. */
  constructor(
    private readonly process: SimulatedProcess,
    private readonly router: ClientRouter | undefined,
    service: number,
    private readonly ended: () => void,
  ) {
    const answer = process.alive ? router?.accept(service, this.connection()) : undefined;
    if (answer === undefined) this.refused = { error: CsError.TRY_AGAIN, reason: 'the daemon is not there' };
    else if ('error' in answer) this.refused = answer;
    else this.handle = answer.handle;
    if (this.handle !== undefined) router?.opened(this.handle);
    if (this.refused !== undefined) this.closed = this.refused.reason;
  }

  get connected(): boolean {
    return this.closed === undefined;
  }

  /** Sends a request that consists of the encoded `value`, followed by the bytes of `tail` if it is given. */
  request<T>(id: number, codec: Codec<T>, value: T, tail?: Uint8Array): void {
    const head = REQUEST_HEADER + codec.size(value);
    const length = head + (tail?.length ?? 0);
    const { view, offset } = arena.take(length);
    view.setInt32(offset, id, true);
    view.setInt32(offset + 8, length, true);
    codec.encode(value, view, offset + REQUEST_HEADER);
    if (tail !== undefined) new Uint8Array(view.buffer).set(tail, offset + head);
    this.post({ view, offset, length });
  }

  /**
   * Returns a typed client for an engine that was created with `defineEngine`. The client uses only this connection,
   * and the test must advance virtual time itself. Most tests should use `cluster.use` instead.
   */
  use<D extends EngineDescription>(engine: D, options?: UseOptions): EngineClient<D> {
    const { schedule } = this.process;
    const ports = { schedule, connect: () => this, waiting: () => undefined, log: () => [] };
    return clientOn(engine, new ProgramHost(ports), options);
  }

  /** Sends arbitrary bytes as one request. Use this to test how an engine handles a faulty program. */
  send(frame: Uint8Array): void {
    const { view, offset } = arena.take(frame.length);
    new Uint8Array(view.buffer).set(frame, offset);
    this.post({ view, offset, length: frame.length });
  }

  /** The number of requests that the daemon has not read yet. */
  get waiting(): number {
    return this.requests.length;
  }

  /** Sets how many milliseconds the program takes to read each frame. `Infinity` makes it stop reading. */
  read(pace: number): void {
    this.pace = pace;
    this.readOn();
  }

  /** Closes the connection, as if the program was killed. */
  disconnect(): void {
    if (!this.connected) return;
    this.end('disconnected');
    const { handle, router } = this;
    this.process.schedule.after(LATENCY, () =>
      this.process.input(() => handle !== undefined && router?.closed(handle)),
    );
  }

  /** @internal the daemon is gone */
  lost(): void {
    this.end('lost');
  }

  private post(request: Bytes): void {
    this.requests.push(request);
    this.process.schedule.after(LATENCY, () => this.process.input(() => this.offer()));
  }

  private end(reason: string): void {
    if (!this.connected) return;
    this.closed = reason;
    this.inbox.length = this.requests.length = 0;
    this.ended();
    this.onClosed();
  }

  private offer(): void {
    while (this.connected && !this.held && this.handle !== undefined) {
      const [next] = this.requests;
      if (next === undefined) return;
      if (this.router?.request(this.handle, next.view, next.offset, next.length) === 'busy') return;
      this.requests.shift();
    }
  }

  private connection(): Connection {
    let frame: (Bytes & { readonly kind: Frame['kind'] }) | undefined;
    const unread = () => this.unread;
    const peer: Peer = { pid: -1, uid: -1, gid: -1 };
    return {
      peer,
      get behind() {
        return unread() >= BEHIND;
      },
      reserve: (kind, size) => {
        if (!this.connected || (kind === 'event' && this.unread + size > EVENT_QUEUE_LIMIT)) return undefined;
        frame = { kind, ...arena.take(size), length: size };
        return frame;
      },
      commit: () => {
        if (frame === undefined) return;
        this.inbox.push(frame);
        this.unread += frame.length;
        frame = undefined;
        this.readOn();
      },
      pause: (paused) => {
        this.held = paused;
        if (!paused) this.offer();
      },
      close: (reason) => {
        this.end(reason);
      },
    };
  }

  private readOn(): void {
    if (this.reading || this.pace === Infinity || this.inbox.length === 0) return;
    this.reading = true;
    this.process.schedule.after(LATENCY + this.pace, () => {
      this.reading = false;
      this.readSome();
    });
  }

  /** Reads all waiting frames, or one if reading takes time. */
  private readSome(): void {
    if (this.pace === Infinity) return;
    const wasBehind = this.unread >= BEHIND;
    for (let left = this.pace > 0 ? 1 : this.inbox.length; left > 0; left--) {
      const frame = this.inbox.shift();
      if (frame === undefined || !this.connected) return;
      this.unread -= frame.length;
      this.heard(frame);
    }
    if (wasBehind && this.unread < BEHIND) {
      const { handle, router } = this;
      this.process.input(() => handle !== undefined && router?.caughtUp(handle));
    }
    this.readOn();
  }

  private heard({ kind, view, offset, length }: Bytes & { readonly kind: Frame['kind'] }): void {
    const body = new DataView(view.buffer, offset + HEADER, length - HEADER);
    const error = view.getInt32(offset + 16, true) as CsError;
    this.onFrame({ kind, id: view.getInt32(offset, true), error, body });
  }
}
