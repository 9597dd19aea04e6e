import { randomBytes } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Grants } from '../access/grants.js';
import type { Principal } from '../access/principal.js';
import { SUSPECT_HEADER, type StreamChange, type Topic } from '../client/protocol.js';
import { streamBytes } from '../footprint.js';
import { encodeShared, type Output } from '../output.js';
import { stopping } from '../problem.js';
import type { ServedEngine } from '../served-engine.js';
import type { Usage } from '../usage.js';
import { EventStreams, type EventStream } from './event-streams.js';
import { Holds } from './holds.js';
import { SharedStream } from './shared-stream.js';
import { subscribe } from './subscribe.js';

/** Serves the requests for streams of one engine. Each method that opens one resolves when it has ended. */
export class Streams {
  private readonly all: EventStreams;
  private readonly holds: Holds;
  /** By their ids, which nobody can guess. */
  private readonly shared = new Map<string, SharedStream>();
  private isClosed = false;

  constructor(
    private readonly engine: ServedEngine,
    output: Output,
    private readonly usage: Usage,
    grants: Grants,
  ) {
    this.holds = new Holds(engine, usage, grants);
    this.all = new EventStreams(engine, output);
  }

  /**
   * A stream of one topic. The first result decides the status.
   * @param principal the sender, or the user whom it names
   */
  openSingle(response: ServerResponse, sender: Principal, principal: Principal, topic: Topic): Promise<void> {
    const { req: request } = response;
    const data = (value: unknown): string => `data: ${encodeShared(request, value)}`;
    return this.serve(response, sender, (stream) =>
      subscribe(this.engine, this.usage, principal, topic, SUSPECT_HEADER in request.headers, {
        result: (value) => stream.send(data(value), ''),
        event: (payload) => stream.send(data(payload)),
        ready: () => stream.heartbeat(),
        resync: () => stream.send('event: resync\ndata: null'),
        failed: (error) => stream.end(error),
      }),
    );
  }

  /**
   * @param takeFirst returns the first change, and frees it: a closure would keep it for as long as the stream is open
   */
  openShared(response: ServerResponse, sender: Principal, takeFirst: () => StreamChange): Promise<void> {
    return this.serve(response, sender, (stream) => {
      const id = randomBytes(16).toString('base64url');
      const shared = new SharedStream(stream, this.engine, this.usage, this.holds);
      const begin = (): void => {
        if (!this.shared.has(id)) return;
        stream.send(`event: open\ndata: "${id}"`);
        shared.change(response.req, sender, takeFirst());
      };
      this.shared.set(id, shared);
      this.engine.ping().then(begin).catch(stream.end);
      return () => {
        this.shared.delete(id);
        shared.close();
      };
    });
  }

  /** Returns false if this node does not have the stream. */
  change(id: string, request: IncomingMessage, sender: Principal, change: StreamChange): boolean {
    this.shared.get(id)?.change(request, sender, change);
    return this.shared.has(id);
  }

  close(): void {
    this.isClosed = true;
    this.all.endAll(stopping());
  }

  private async serve(
    response: ServerResponse,
    sender: Principal,
    start: (stream: EventStream) => () => void,
  ): Promise<void> {
    if (this.isClosed) throw stopping();
    const releaseStream = this.usage.take('streams', sender.auth?.id);
    let releaseHold: (() => void) | undefined;
    try {
      await this.all.serve(response, sender.access !== 'user', (stream) => {
        releaseHold = this.holds.hold(response.req, sender, streamBytes(response.req), stream.end);
        return start(stream);
      });
    } finally {
      releaseHold?.();
      releaseStream();
    }
  }
}
