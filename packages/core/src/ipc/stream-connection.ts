import {
  BEHIND,
  CsError,
  EVENT_QUEUE_LIMIT,
  raw,
  type ClientRouter,
  type Codec,
  type Connection,
  type Logger,
  type NodeId,
  type Peer,
} from '@coterie/contract';
import {
  ERROR_AT,
  EVENT,
  FrameReader,
  HELLO_ID,
  Hello,
  ID_AT,
  KIND_AT,
  REQUEST_HEADER,
  RESPONSE,
  RESPONSE_HEADER,
  SIZE_AT,
  STREAM_VERSION,
  Welcome,
} from '@coterie/contract/client';
import {
  type BlockPool,
  type ByteStream,
  type ByteStreamEvents,
  DIAGNOSTIC_HELLO,
  WriteBuffer,
} from '@coterie/contract/internal';

/** The maximum length of the reason for a refusal. */
const MAX_REASON_CHARS = 1000;
/** The refusals whose reason the client receives. */
const EXPLAINED: readonly number[] = [CsError.TRY_AGAIN, CsError.NOT_SUPPORTED, CsError.ACCESS];

/** The size of an engine's largest message, including all headers. */
export const MAX_FRAME = 1024 * 1024 + 64 * 1024;
const HELLO_SIZE = REQUEST_HEADER + 8;

/** What a connection needs from its server. */
export interface ConnectionHost {
  readonly ports: { readonly router: ClientRouter; readonly nodeId: NodeId; readonly log: Logger };
  readonly pool: BlockPool;
  /** Called when the connection has frames to flush. */
  dirty(connection: StreamConnection): void;
  /** Called when the handshake has succeeded or failed. */
  settled(connection: StreamConnection): void;
  ended(connection: StreamConnection): void;
}

/** One client on the stream socket (docs/internals/protocol.md, "The client stream"). */
export class StreamConnection implements Connection, ByteStreamEvents {
  readonly peer: Peer;
  diagnostic = false;
  private readonly reader: FrameReader;
  /** Frames are encoded in place, and flushed once per turn of the event loop. */
  private readonly output: WriteBuffer;
  private handle: number | undefined;
  private open = true;
  /** Whether the router had no room for the next request, which waits in the reader. */
  private paused = false;
  private flowing = true;
  private wasBehind = false;
  /** The place, size and kind of the reserved frame. The size is 0 if there is none. */
  private readonly place: { view: DataView; offset: number };
  private reserved = 0;
  private kind = RESPONSE;

  constructor(
    private readonly stream: ByteStream,
    private readonly host: ConnectionHost,
  ) {
    this.peer = stream.peer;
    this.reader = new FrameReader(REQUEST_HEADER, HELLO_SIZE, host.pool);
    this.output = new WriteBuffer(stream, host.pool, () => {
      if (!this.wasBehind || this.behind) return;
      this.wasBehind = false;
      if (this.open && this.handle !== undefined) host.ports.router.caughtUp(this.handle);
    });
    this.place = { view: this.output.block.view, offset: 0 };
  }

  get behind(): boolean {
    return this.unread >= BEHIND;
  }

  /** Bytes that the peer's socket has not taken yet. */
  get unread(): number {
    return this.output.waiting;
  }

  data(chunk: Uint8Array): void {
    if (!this.open) return;
    this.reader.push(chunk);
    this.read();
  }

  closed(): void {
    if (!this.open) return;
    this.open = false;
    const handle = this.handle;
    this.host.ended(this);
    if (handle !== undefined) this.host.ports.router.closed(handle);
  }

  reserve(
    kind: 'response' | 'event',
    size: number,
    limit: number = EVENT_QUEUE_LIMIT,
  ): { view: DataView; offset: number } | undefined {
    const { output, place } = this;
    this.reserved = 0;
    if (!this.open || this.unread + size > limit) return undefined;
    output.makeRoom(size);
    this.reserved = size;
    this.kind = kind === 'event' ? EVENT : RESPONSE;
    place.view = output.block.view;
    place.offset = output.filled;
    return place;
  }

  commit(): void {
    if (this.reserved === 0) return;
    this.place.view.setUint32(this.place.offset + KIND_AT, this.kind, true);
    this.output.commit(this.reserved);
    this.reserved = 0;
    this.wasBehind = this.behind;
    this.host.dirty(this);
  }

  pause(paused: boolean): void {
    if (!this.open) return;
    if (paused) {
      this.paused = true;
      return;
    }
    if (!this.paused) return;
    this.paused = false;
    if (this.take()) this.read();
  }

  close(reason: string): void {
    if (!this.open) return;
    // The router logs its own disconnections. Before the handshake any user can cause this one, as often as they like.
    if (this.handle === undefined)
      this.host.ports.log.debug(`client disconnected: ${reason}`, { pid: this.peer.pid });
    this.shut(true);
  }

  private malformed(fault: string): void {
    const { pid, uid } = this.peer;
    if (this.handle !== undefined) this.host.ports.log.warn(`client disconnected: ${fault}`, { pid, uid });
    this.close(fault);
  }

  flush(): void {
    this.output.flush();
  }

  private read(): void {
    while (this.open && !this.paused && this.reader.next()) this.take();
    if (!this.open) return;
    if (this.reader.fault !== undefined) return this.malformed(this.reader.fault);
    if (this.flowing === this.paused) {
      this.flowing = !this.paused;
      this.stream.flow(this.flowing);
    }
  }

  /** Passes the next frame to the router. Returns false if the router has not accepted it. */
  private take(): boolean {
    if (this.handle === undefined) {
      this.greet();
      return this.open;
    }
    const { view, offset, length } = this.reader;
    if (this.host.ports.router.request(this.handle, view, offset, length) === 'taken') return true;
    this.paused = true;
    return false;
  }

  private greet(): void {
    const { view, offset, length } = this.reader;
    const hello = Hello.decode(view, offset + REQUEST_HEADER, length - REQUEST_HEADER);
    if (!hello.ok || view.getInt32(offset + ID_AT, true) !== HELLO_ID) return this.close('no handshake');
    const { version, service } = hello.value;
    this.diagnostic = view.getUint32(offset + KIND_AT, true) === DIAGNOSTIC_HELLO;
    const answer =
      version === STREAM_VERSION ? this.host.ports.router.accept(service, this) : { error: CsError.VERSION };
    if (!this.open) return;
    if ('handle' in answer) {
      this.handle = answer.handle;
      this.reader.largest = MAX_FRAME;
      this.welcome(CsError.OK);
      this.host.settled(this);
      this.host.ports.router.opened(this.handle);
      return;
    }
    this.welcome(answer.error);
    if (EXPLAINED.includes(answer.error) && 'reason' in answer) this.explain(answer.reason);
    this.shut(false);
  }

  private welcome(error: number): void {
    const body = { version: STREAM_VERSION, maxMessageSize: MAX_FRAME, nodeId: this.host.ports.nodeId };
    this.sendHandshake('response', error, Welcome, body);
  }

  /** A node that has never synchronised accepts no program, so this is the only way to tell `coterie status` why. */
  private explain(reason: string): void {
    this.sendHandshake('event', CsError.OK, raw, new TextEncoder().encode(reason.slice(0, MAX_REASON_CHARS)));
  }

  private sendHandshake<T>(kind: 'response' | 'event', error: number, codec: Codec<T>, body: T): void {
    const size = RESPONSE_HEADER + codec.size(body);
    const place = this.reserve(kind, size);
    if (place === undefined) return;
    const { view, offset } = place;
    new Uint8Array(view.buffer, view.byteOffset + offset, RESPONSE_HEADER).fill(0);
    view.setInt32(offset + ID_AT, HELLO_ID, true);
    view.setInt32(offset + SIZE_AT, size, true);
    view.setInt32(offset + ERROR_AT, error, true);
    codec.encode(body, view, offset + RESPONSE_HEADER);
    this.commit();
  }

  private shut(now: boolean): void {
    this.output.flush();
    this.closed();
    this.stream.close(now);
  }
}
