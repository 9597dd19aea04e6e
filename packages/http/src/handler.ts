import type { IncomingMessage, ServerResponse } from 'node:http';
import type { DaemonOptions } from '@coterie/sdk/client';
import { argumentsOf, idempotencyOf, readBody } from './call-request.js';
import { EVENT_STREAM, SUSPECT_HEADER } from './client/protocol.js';
import { MAX_BODIES_BYTES, MAX_CALLS, MAX_STREAMS } from './limits.js';
import { openApiOf } from './openapi.js';
import { Output } from './output.js';
import { Refusal } from './problem.js';
import { ServedEngine, type EngineAddress } from './served-engine.js';
import { Streams } from './streams.js';
import { Tokens, type TokenLists } from './tokens.js';

export interface HttpOptions {
  /** Definitions from `defineEngine`, or their names and services. */
  readonly engines: readonly EngineAddress[];
  readonly tokens: TokenLists;
  /** The path below which it answers, such as `/api`. Leave it out where a router strips it, as `app.use` of Express does. */
  readonly prefix?: string;
}

/** A listener for Node's HTTP server, and middleware for Express and Fastify. It calls `next` for paths that are not its own. */
export interface HttpHandler {
  (request: IncomingMessage, response: ServerResponse, next?: () => void): void;
  /** Ends the streams, which a server would wait for, and refuses further requests. Resolves when all calls have their answers. */
  close(): Promise<void>;
}

/**
 * Serves engines of a daemon or a member over HTTP: see docs/http.md.
 * @throws TypeError without a token, or for one that is too short
 */
export function httpHandler(options: HttpOptions, daemon: DaemonOptions = {}): HttpHandler {
  const gateway = new Gateway(options, daemon);
  return Object.assign(gateway.handle.bind(gateway), { close: () => gateway.close() });
}

interface Served {
  readonly engine: ServedEngine;
  readonly streams: Streams;
}

const OPENAPI = 'openapi.json';

class Gateway {
  private readonly tokens: Tokens;
  private readonly prefix: string;
  private readonly addresses: ReadonlyMap<string, EngineAddress>;
  private readonly served = new Map<string, Promise<Served>>();
  private readonly output = new Output();
  private readonly underway = { calls: 0, bytes: 0, streams: 0 };
  private closing: Promise<void> | undefined;
  private idle: (() => void) | undefined;

  constructor(
    { engines, tokens, prefix = '' }: HttpOptions,
    private readonly daemon: DaemonOptions,
  ) {
    this.tokens = new Tokens(tokens ?? {});
    this.prefix = `/${prefix}/`.replace(/\/+/g, '/');
    this.addresses = new Map(engines.map((engine) => [engine.name, engine]));
  }

  handle(request: IncomingMessage, response: ServerResponse, next?: () => void): void {
    const [path = '', ...search] = (request.url ?? '').split('?');
    const steps = path.startsWith(this.prefix) ? path.slice(this.prefix.length).split('/') : [''];
    if (next !== undefined && steps[0] !== OPENAPI && !this.addresses.has(steps[0]!)) return next();
    this.answer(request, response, steps, search.join('?')).catch((error: unknown) =>
      response.headersSent ? response.destroy() : this.output.problem(response, error),
    );
  }

  close(): Promise<void> {
    return (this.closing ??= (async () => {
      const all = (await Promise.allSettled(this.served.values())).flatMap((each) =>
        each.status === 'fulfilled' ? each.value : [],
      );
      for (const { streams } of all) streams.endAll(stopping());
      if (this.underway.calls > 0) await new Promise<void>((resolve) => (this.idle = resolve));
      await Promise.all(all.map(({ engine }) => engine.close()));
    })());
  }

  private async answer(
    request: IncomingMessage,
    response: ServerResponse,
    steps: string[],
    search: string,
  ): Promise<void> {
    const access = this.tokens.check(request.headers.authorization);
    const [first = '', method = '', event] = steps.map(decoded);
    if (first === OPENAPI && steps.length === 1) {
      allow(request, ['GET']);
      const all = await Promise.all(Array.from(this.addresses.keys(), (name) => this.open(name)));
      return this.output.value(response, openApiOf(all.map(({ engine }) => engine.description)));
    }
    const { engine, streams } = await this.open(first);
    if (this.closing !== undefined) throw stopping();
    const { commands, queries, events, tables } = engine.description;
    const isQuery = queries.includes(method);
    if (steps.length === 3 && method === 'events' && events.includes(event!)) {
      allow(request, ['GET']);
      return this.stream(() => streams.listen(response, event!));
    }
    if (steps.length !== 2 || !(isQuery || commands.includes(method)))
      throw new Refusal(404, `${first} has no such command, query or event: see ${OPENAPI}`);
    allow(request, isQuery ? ['GET', 'POST'] : ['POST']);
    if (!isQuery && access !== 'full') throw new Refusal(403, 'the token is read-only');
    const idempotency = isQuery ? undefined : idempotencyOf(request);
    if (idempotency !== undefined && tables === undefined)
      throw new Refusal(400, `${first} has a "state": only an engine with tables takes idempotency keys`);
    const live = isQuery && request.headers.accept?.includes(EVENT_STREAM) === true;
    const client = isQuery ? engine.queries : engine.commands;
    const args = await this.call(request, search, async (given) => {
      if (SUSPECT_HEADER in request.headers && tables !== undefined) await engine.suspect(method, given);
      return live ? given : this.output.value(response, await client.call(method, given, idempotency));
    });
    if (args !== undefined) await this.stream(() => streams.watch(response, method, args));
  }

  /** Reads the arguments and runs `work`, within the limits for calls. */
  private async call<T>(
    request: IncomingMessage,
    search: string,
    work: (args: unknown[]) => Promise<T>,
  ): Promise<T> {
    const { underway } = this;
    if (underway.calls >= MAX_CALLS) throw new Refusal(503, `${MAX_CALLS} calls are underway`);
    let reserved = 0;
    const reserve = (bytes: number): void => {
      if (underway.bytes + bytes > MAX_BODIES_BYTES)
        throw new Refusal(503, 'too many large calls are underway');
      underway.bytes += bytes;
      reserved += bytes;
    };
    underway.calls++;
    try {
      const text = request.method === 'GET' ? argumentsIn(search) : await readBody(request, reserve);
      return await work(argumentsOf(text, request));
    } finally {
      underway.bytes -= reserved;
      if (--underway.calls === 0) this.idle?.();
    }
  }

  private async stream(serve: () => Promise<void>): Promise<void> {
    if (this.closing !== undefined) throw stopping();
    if (this.underway.streams >= MAX_STREAMS) throw new Refusal(503, `${MAX_STREAMS} streams are open`);
    this.underway.streams++;
    try {
      await serve();
    } finally {
      this.underway.streams--;
    }
  }

  private open(name: string): Promise<Served> {
    const address = this.addresses.get(name);
    if (address === undefined)
      throw new Refusal(404, `this node serves ${[...this.addresses.keys()].join(', ')}`);
    if (this.closing !== undefined) throw stopping();
    if (!this.served.has(name)) {
      const opened = ServedEngine.open(address, this.daemon).then((engine) => ({
        engine,
        streams: new Streams(engine, this.output),
      }));
      opened.catch(() => this.served.delete(name));
      this.served.set(name, opened);
    }
    return this.served.get(name)!;
  }
}

/** A misspelt parameter must not become a query without arguments. */
function argumentsIn(search: string): string {
  const parameters = new URLSearchParams(search);
  if (parameters.size > Number(parameters.has('args')))
    throw new Refusal(400, 'the only parameter is args, a JSON array');
  return parameters.get('args') ?? '';
}

function allow({ method = '' }: IncomingMessage, methods: readonly string[]): void {
  if (!methods.includes(method))
    throw new Refusal(405, `use ${methods.join(' or ')}`, { allow: methods.join(', ') });
}

function decoded(step: string): string {
  try {
    return decodeURIComponent(step);
  } catch {
    throw new Refusal(400, 'the path is not UTF-8');
  }
}

function stopping(): Refusal {
  return new Refusal(503, 'the node is stopping', { connection: 'close' });
}
