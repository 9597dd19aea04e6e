import type { ServerResponse } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { EVENT_STREAM } from '../client/protocol.js';
import { COMMON_HEADERS, problemText, type Output } from '../output.js';
import type { ServedEngine } from '../served-engine.js';

const PING_INTERVAL_MS = 2000;
/** More streams take turns, so that idle ones cost the same however many they are. */
const HEARTBEATS_PER_PING = 500;

const STREAM_HEADERS = {
  ...COMMON_HEADERS,
  'content-type': EVENT_STREAM,
  // Compression and proxies would hold events back.
  'cache-control': 'no-store, no-transform',
  'x-accel-buffering': 'no',
};

/** One response with server-sent events. Its status is sent with the first of them. */
export interface EventStream {
  readonly response: ServerResponse;
  /** @param key with one, the text replaces an unread one of that key */
  send(text: string, key?: string): void;
  heartbeat(): void;
  end(reason: unknown): void;
}

/** The open streams of one engine. They end when the node is not current, so that their readers go to another one. */
export class EventStreams {
  /** In the order of their next heartbeats. */
  private readonly open = new Set<EventStream>();
  private pinging = false;

  constructor(
    private readonly engine: ServedEngine,
    private readonly output: Output,
  ) {}

  /**
   * Resolves when the stream has ended.
   * @param start returns the function that releases what it has started
   * @throws the reason if the stream has not begun
   */
  async serve(
    response: ServerResponse,
    isOperator: boolean,
    start: (stream: EventStream) => () => void,
  ): Promise<void> {
    if (response.destroyed) return;
    let stream!: EventStream;
    const ended = new Promise<unknown>((resolve) => (stream = this.streamOf(response, resolve)));
    const release = start(stream);
    this.open.add(stream);
    response.on('close', () => stream.end(undefined));
    if (!this.pinging) void this.keepPinging();
    const reason = await ended;
    this.open.delete(stream);
    release();
    if (reason === undefined) return;
    if (!response.headersSent) throw reason as Error;
    response.end(`event: error\ndata: ${problemText(response.req, reason, isOperator)[1]}\n\n`);
    // A peer that does not read must not keep the connection.
    if (response.writableNeedDrain) response.destroy();
  }

  endAll(reason: unknown): void {
    for (const stream of this.open) stream.end(reason);
  }

  private streamOf(response: ServerResponse, ended: (reason: unknown) => void): EventStream {
    let isEnded = false;
    const send = (text: string, key?: string): void => {
      if (isEnded || response.destroyed) return;
      if (!response.headersSent) {
        response.writeHead(200, STREAM_HEADERS);
        text = `${this.heartbeatLine()}\n\n${text}`;
      }
      if (key === undefined) this.output.write(response, `${text}\n\n`);
      else this.output.replace(response, `${text}\n\n`, key);
    };
    return {
      response,
      send,
      heartbeat: () => void (response.writableNeedDrain || send(this.heartbeatLine())),
      end: (reason) => ((isEnded = true), ended(reason)),
    };
  }

  /** It tells when the next one is due. */
  private heartbeatLine(): string {
    return `: heartbeat ${Math.ceil(this.open.size / HEARTBEATS_PER_PING) * PING_INTERVAL_MS}`;
  }

  private async keepPinging(): Promise<void> {
    this.pinging = true;
    while ((await sleep(PING_INTERVAL_MS, undefined, { ref: false }), this.open.size > 0)) {
      await this.engine.ping().catch((refusal: unknown) => this.endAll(refusal));
      let left = Math.min(HEARTBEATS_PER_PING, this.open.size);
      for (const stream of this.open) {
        if (left-- === 0) break;
        this.open.delete(stream);
        this.open.add(stream);
        if (stream.response.headersSent) stream.heartbeat();
      }
    }
    this.pinging = false;
  }
}
