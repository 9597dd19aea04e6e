import type { IncomingMessage, ServerResponse } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Problem, Refusals } from '@coterie/sdk';
import type { DaemonOptions } from '@coterie/sdk/client';
import { UserRates } from '@coterie/sdk/host';
import { oneLine } from '@coterie/sdk/portable';
import { Authenticator, type Credentials } from './access/authenticator.js';
import { Grants } from './access/grants.js';
import { Origins } from './access/origins.js';
import {
  callOptionsOf,
  confirmUser,
  onBehalfOf,
  permit,
  refusalFor,
  withTrace,
  type Principal,
} from './access/principal.js';
import { onKeyOutage } from './access/remote-keys.js';
import {
  argumentsInUrl,
  callOf,
  decoded,
  idempotencyOf,
  isLinearizable,
  readBody,
  refuseParameters,
} from './call-request.js';
import { EVENT_STREAM, NEW_STREAM, STREAMS, SUSPECT_HEADER, type StreamChange } from './client/protocol.js';
import {
  CALL_BYTES,
  CHUNK_BYTES,
  CONNECTION_BYTES,
  TEXT_FACTOR,
  identityBytes,
  parsedBytes,
  requestBytes,
} from './footprint.js';
import type { Limits } from './limits.js';
import { openApiOf } from './openapi.js';
import { Output } from './output.js';
import { Refusal, stopping } from './problem.js';
import { ServedEngine, type EngineAddress } from './served-engine.js';
import { changeOf } from './streams/stream-change.js';
import { Streams } from './streams/streams.js';
import { Usage } from './usage.js';

export interface Routes {
  readonly engines: readonly EngineAddress[];
  readonly origins?: readonly string[] | undefined;
  readonly prefix?: string;
}

export interface GatewayHost {
  readonly limits: Limits;
  readonly refusals: Refusals;
  readonly warn: (text: string) => void;
  /** Shows a problem in the status of the node, or with undefined removes it. */
  readonly report?: ((problem: Problem | undefined) => void) | undefined;
}

interface Served {
  readonly engine: ServedEngine;
  readonly streams: Streams;
}

/** A request whose sender is known. */
interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly search: string;
  readonly sender: Principal;
}

const OPENAPI = 'openapi.json';
/** Starting a subscription takes about as long as parsing so much text. */
const ADDITION_CHARS = 2000;

/** Routes requests to the engines. */
export class Gateway {
  private readonly prefix: string;
  private readonly addresses: ReadonlyMap<string, EngineAddress>;
  private readonly origins: Origins;
  private readonly authenticator: Authenticator;
  private readonly grants: Grants;
  private readonly served = new Map<string, Promise<Served>>();
  private readonly output: Output;
  private readonly usage: Usage;
  private readonly refusals: Refusals;
  /** Node.js accepts one connection in each turn of its event loop, so a user who fills the turns locks others out. */
  private readonly rates = new UserRates(() => performance.now());
  private readonly stopReporting: () => void;
  private closing: Promise<void> | undefined;
  private idle: (() => void) | undefined;

  constructor(
    { engines, origins, prefix = '' }: Routes,
    credentials: Credentials,
    private readonly daemon: DaemonOptions,
    { limits, refusals, warn, report }: GatewayHost,
  ) {
    this.refusals = refusals;
    this.output = new Output(limits.unreadChars, refusals);
    this.usage = new Usage(limits.shared, refusals);
    this.prefix = `/${prefix}/`.replace(/\/+/g, '/');
    this.addresses = new Map(engines.map((engine) => [engine.name, engine]));
    this.origins = new Origins(origins);
    this.authenticator = new Authenticator(credentials, this.origins, warn);
    this.grants = new Grants(this.authenticator);
    const hint = 'Known keys stay valid for 24 hours. Check the issuer and the network connection to it.';
    this.stopReporting = onKeyOutage((outage) => {
      if (outage !== undefined) warn(`COTERIE_W_HTTP_KEYS: ${oneLine(outage)}`);
      report?.(outage === undefined ? undefined : { what: `HTTP: ${oneLine(outage)}.`, hint });
    });
  }

  owns(request: IncomingMessage): boolean {
    const [first = ''] = this.parse(request).steps;
    return first === OPENAPI || this.addresses.has(first);
  }

  handle(request: IncomingMessage, response: ServerResponse): void {
    if (!this.origins.applyCors(request, response)) void this.serve(request, response);
  }

  /** Ends the streams whose credentials no longer hold. */
  reauthenticate(credentials = this.authenticator.credentials): Promise<void> {
    this.authenticator.credentials = credentials;
    return this.grants.recheck();
  }

  /** Ends the streams of a user on all nodes. */
  async endStreams(user: string): Promise<void> {
    await Promise.all(
      Array.from(this.addresses.keys(), async (name) => (await this.open(name)).engine.endStreams(user)),
    );
  }

  /** @param hasNodeLeft if true, the calls in flight fail at once, because no answer can arrive any more */
  close(hasNodeLeft = false): Promise<void> {
    this.stopReporting();
    return (this.closing ??= (async () => {
      const all = (await Promise.allSettled(this.served.values())).flatMap((each) =>
        each.status === 'fulfilled' ? each.value : [],
      );
      for (const { streams } of all) streams.close();
      const disconnect = (): Promise<unknown> => Promise.all(all.map(({ engine }) => engine.close()));
      if (hasNodeLeft) await disconnect();
      if (this.usage.of('calls') > 0) await new Promise<void>((resolve) => (this.idle = resolve));
      if (!hasNodeLeft) await disconnect();
    })());
  }

  private async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    let isOperator = false;
    try {
      const { steps, search } = this.parse(request);
      let sender: Principal;
      // A request holds memory while it waits for a session store or an issuer.
      const release = this.usage.take('callMemory', undefined, CONNECTION_BYTES + requestBytes(request));
      try {
        sender = this.authenticator.operatorOf(request) ?? (await this.authenticator.userOf(request));
      } finally {
        release();
      }
      isOperator = sender.access !== 'user';
      confirmUser(sender, request, response);
      const exchange = { request, response, search, sender };
      const names = steps.map(decoded);
      if (names[0] === OPENAPI && names.length === 1) await this.describe(exchange);
      else await this.route(exchange, await this.open(names[0]!), names);
    } catch (error) {
      if (error instanceof Refusal && error.limit !== undefined) this.refusals.report(error.limit);
      if (response.headersSent) response.destroy();
      else this.output.problem(response, error, isOperator);
    }
  }

  private parse({ url = '' }: IncomingMessage): { steps: string[]; search: string } {
    const mark = url.indexOf('?');
    const path = mark < 0 ? url : url.slice(0, mark);
    const steps = path.startsWith(this.prefix) ? path.slice(this.prefix.length).split('/') : [''];
    return { steps, search: mark < 0 ? '' : url.slice(mark + 1) };
  }

  private route(exchange: Exchange, served: Served, steps: readonly string[]): Promise<void> {
    const [first = '', second = '', third = ''] = steps;
    if (this.closing !== undefined) throw stopping();
    if (steps.length === 2) return this.call(exchange, served, second);
    if (steps.length === 3 && second === 'events') return this.listen(exchange, served, third);
    if (steps.length === 3 && second === STREAMS) return this.share(exchange, served, third);
    if (steps.length === 4 && second === 'users' && steps[3] === STREAMS)
      return this.endStreamsOf(exchange, served, third);
    throw new Refusal(404, `${first} has no such command, query or event: see ${OPENAPI}`);
  }

  private async describe({ request, response, sender }: Exchange): Promise<void> {
    allow(request, ['GET']);
    const all = await Promise.all(Array.from(this.addresses.keys(), (name) => this.open(name)));
    const usable = all.map(({ engine: { description } }) => {
      // A read-only token has always been shown the commands.
      const reader: Principal = sender.access === 'read' ? { ...sender, access: 'full' } : sender;
      return {
        ...description,
        ...(sender.auth !== undefined && {
          resultSchemas: { ...description.resultSchemas, ...description.userResultSchemas },
        }),
        commands: description.commands.filter((name) => !refusalFor(reader, description, 'command', name)),
        queries: description.queries.filter((name) => !refusalFor(reader, description, 'query', name)),
        events: description.events.filter((name) => !refusalFor(reader, description, 'event', name)),
      };
    });
    this.output.value(response, openApiOf(usable));
  }

  private async call(exchange: Exchange, { engine, streams }: Served, method: string): Promise<void> {
    const { request, response, sender } = exchange;
    const { queries } = engine.description;
    const isQuery = queries.includes(method);
    permit(sender, engine.description, isQuery ? 'query' : 'command', method);
    allow(request, isQuery ? ['GET', 'POST'] : ['POST']);
    const { accept = '' } = request.headers;
    const isLive = accept.includes(EVENT_STREAM) && (isQuery || !/application\/json|\*\/\*/.test(accept));
    if (isLive && !isQuery) throw new Refusal(406, `${method} is a command: only a query can be watched`);
    const linearizable = isLinearizable(request);
    const live = await this.withText(exchange, async (text) => {
      const { args, auth: named, idempotencyKey } = callOf(text, request);
      const principal = withTrace(onBehalfOf(sender, named), request);
      if (isLive) return { principal, args };
      const { auth } = principal;
      const idempotency = isQuery ? undefined : idempotencyOf(request, idempotencyKey);
      if (SUSPECT_HEADER in request.headers) await engine.suspect(method, args, auth);
      if (isQuery)
        return this.output.value(
          response,
          await engine.query(method, args, callOptionsOf(principal), linearizable),
        );
      return this.output.value(
        response,
        await engine.commands.call(method, args, { ...idempotency, ...callOptionsOf(principal) }),
      );
    });
    if (live) await streams.openSingle(response, sender, live.principal, { query: method, args: live.args });
  }

  private listen(
    { request, response, search, sender }: Exchange,
    { streams }: Served,
    event: string,
  ): Promise<void> {
    allow(request, ['GET']);
    refuseParameters(search);
    return streams.openSingle(response, sender, sender, { event });
  }

  private async share(exchange: Exchange, { streams }: Served, id: string): Promise<void> {
    const { request, response, sender } = exchange;
    allow(request, ['POST']);
    if (id !== NEW_STREAM)
      return this.withText(exchange, (text) =>
        this.output.value(response, streams.change(id, request, sender, this.readChange(sender, text))),
      );
    // The body counts as that of a call until the stream has taken it.
    const { ended } = await this.withText(exchange, async (text) => {
      const first = [this.readChange(sender, text)];
      let taken: () => void;
      const isTaken = new Promise<void>((resolve) => (taken = resolve));
      const stream = streams.openShared(response, sender, () => (taken(), first.pop()!));
      await Promise.race([isTaken, stream]);
      return { ended: stream };
    });
    await ended;
  }

  private readChange({ auth }: Principal, text: string): StreamChange {
    const change = changeOf(text);
    this.rates.charge(auth?.id, ADDITION_CHARS * change.add.length);
    return change;
  }

  private async endStreamsOf(
    { request, response, sender }: Exchange,
    { engine }: Served,
    user: string,
  ): Promise<void> {
    allow(request, ['DELETE']);
    // It needs the same right as a call for that user.
    onBehalfOf(sender, { id: user });
    this.output.value(response, await engine.endStreams(user, callOptionsOf(withTrace(sender, request))));
  }

  /** Reads the arguments and runs `work`, within the limits for calls. */
  private async withText<T>(
    { request, search, sender }: Exchange,
    work: (text: string) => T | Promise<T>,
  ): Promise<T> {
    const { usage } = this;
    const user = sender.auth?.id;
    const releases = [usage.take('calls', user)];
    const reserve = (bytes: number): void => void releases.push(usage.take('callMemory', user, bytes));
    try {
      reserve(CALL_BYTES + CONNECTION_BYTES + requestBytes(request) + identityBytes(sender.auth));
      if (request.method !== 'GET') refuseParameters(search);
      const text =
        request.method === 'GET'
          ? argumentsInUrl(request, search)
          : await readBody(request, (bytes) => {
              releases.push(usage.take('bodyBytes', user, bytes));
              // Each chunk has a buffer of its own, however small it is.
              reserve(bytes + CHUNK_BYTES);
            });
      const parsed = parsedBytes(text);
      reserve((TEXT_FACTOR - 1) * text.length + parsed);
      const delayMs = this.rates.delayMs(user);
      this.rates.charge(user, text.length + parsed / TEXT_FACTOR);
      if (delayMs > 0) await sleep(delayMs);
      return await work(text);
    } finally {
      for (const release of releases) release();
      if (usage.of('calls') === 0) this.idle?.();
    }
  }

  private open(name: string): Promise<Served> {
    const address = this.addresses.get(name);
    if (address === undefined)
      throw new Refusal(
        404,
        `unknown engine. According to its configuration, this node serves ${[...this.addresses.keys()].join(', ')}`,
      );
    if (this.closing !== undefined) throw stopping();
    if (!this.served.has(name)) {
      const opened = ServedEngine.open(address, this.daemon).then((engine) => ({
        engine,
        streams: new Streams(engine, this.output, this.usage, this.grants),
      }));
      opened.catch(() => this.served.delete(name));
      this.served.set(name, opened);
    }
    return this.served.get(name)!;
  }
}

function allow({ method = '' }: IncomingMessage, methods: readonly string[]): void {
  if (!methods.includes(method))
    throw new Refusal(405, `use ${methods.join(' or ')}`, { allow: methods.join(', ') });
}
