import type { ServerResponse } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { EVENT_STREAM } from './client/protocol.js';
import { COMMON_HEADERS, encode, problemText, type Output } from './output.js';
import { Refusal } from './problem.js';
import type { ServedEngine } from './served-engine.js';

const PING_INTERVAL_MS = 2000;
/** More streams take turns, so that idle ones cost the same however many they are. */
const HEARTBEATS_PER_PING = 500;

/** The server-sent events of one engine. They end when the node is not current, so that their readers go to another one. */
export class Streams {
  /** In the order of their next heartbeats, each with the function that ends it. */
  private readonly open = new Map<ServerResponse, (reason: unknown) => void>();
  private pinging = false;

  constructor(
    private readonly engine: ServedEngine,
    private readonly output: Output,
  ) {}

  /** The first result decides the status. */
  watch(response: ServerResponse, query: string, args: readonly unknown[]): Promise<void> {
    const results = this.engine.watch(query, args);
    // Each result goes to the output at once, where it counts. A variable of the loop would keep it until the next one.
    const forward = ({ done, value }: IteratorResult<unknown>): boolean => {
      if (done !== true) this.send(response, `data: ${encode(response.req, value)}`, 'replace');
      return done !== true;
    };
    const pump = async (): Promise<void> => {
      while (await results.next().then(forward));
    };
    return this.serve(response, pump, () => void results.return!());
  }

  listen(response: ServerResponse, event: string): Promise<void> {
    const queries = this.engine.queries.prompt;
    const removers = [
      queries.on(event, (payload) => this.send(response, `data: ${encode(response.req, payload)}`)),
      queries.onResync(() => this.send(response, 'event: resync\ndata: null')),
    ];
    // After the ping the node knows of the listener, so a caller that has the status misses no later event.
    const begin = (): Promise<void> => this.engine.ping().then(() => this.heartbeat(response));
    return this.serve(response, begin, () => removers.forEach((remove) => remove()));
  }

  endAll(reason: unknown): void {
    for (const end of [...this.open.values()]) end(reason);
  }

  /** Resolves when the stream has ended. @throws the reason if it has not begun */
  private async serve(
    response: ServerResponse,
    run: () => Promise<void>,
    release: () => void,
  ): Promise<void> {
    const reason = await new Promise<unknown>((end) => {
      if (response.destroyed) return end(undefined);
      this.open.set(response, end);
      response.on('close', () => end(undefined));
      run().catch(end);
      if (!this.pinging) void this.keepPinging();
    });
    this.open.delete(response);
    release();
    if (reason === undefined) return;
    if (!response.headersSent) throw reason as Error;
    response.end(`event: error\ndata: ${problemText(response.req, reason)[1]}\n\n`);
    // A peer that does not read must not keep the connection.
    if (response.writableNeedDrain) response.destroy();
  }

  private send(response: ServerResponse, text: string, how: 'write' | 'replace' = 'write'): void {
    if (!this.open.has(response) || response.destroyed) return;
    if (!response.headersSent) {
      response.writeHead(200, { ...COMMON_HEADERS, 'content-type': EVENT_STREAM, 'x-accel-buffering': 'no' });
      text = `${this.heartbeatLine()}\n\n${text}`;
    }
    this.output[how](response, `${text}\n\n`);
  }

  private heartbeat(response: ServerResponse): void {
    if (!response.writableNeedDrain) this.send(response, this.heartbeatLine());
  }

  /** It tells when the next one is due. */
  private heartbeatLine(): string {
    return `: heartbeat ${Math.ceil(this.open.size / HEARTBEATS_PER_PING) * PING_INTERVAL_MS}`;
  }

  private async keepPinging(): Promise<void> {
    this.pinging = true;
    while ((await sleep(PING_INTERVAL_MS, undefined, { ref: false }), this.open.size > 0)) {
      await this.engine
        .ping()
        .catch((error: unknown) =>
          this.endAll(error instanceof Refusal ? error : new Refusal(503, String(error))),
        );
      let left = Math.min(HEARTBEATS_PER_PING, this.open.size);
      for (const [response, end] of this.open) {
        if (left-- === 0) break;
        this.open.delete(response);
        this.open.set(response, end);
        if (response.headersSent && !response.writableEnded) this.heartbeat(response);
      }
    }
    this.pinging = false;
  }
}
