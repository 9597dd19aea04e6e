import type { IncomingMessage, OutgoingHttpHeader, ServerResponse } from 'node:http';
import type { Problem, Refusals } from '@coterie/sdk';
import type { DaemonOptions } from '@coterie/sdk/client';
import type { EngineDescription } from '@coterie/sdk/define';
import { invalidArgument, refuseUnknownOptions } from '@coterie/sdk/portable';
import type { Authenticate } from './access/authenticator.js';
import { Tokens, type TokenLists } from './access/tokens.js';
import { warnOfUnmatchedGrants } from './access/unmatched-grants.js';
import { Gateway } from './gateway.js';
import { budgetOf, limitsOf } from './limits.js';
import { batched, warnings } from './refusals.js';
import type { EngineAddress } from './served-engine.js';

/** The options of {@link httpHandler} and `member.http`. */
export interface HttpOptions {
  /**
   * The engines to serve. Each item is a definition from `defineEngine`, or an object with an engine's name and service
   * number.
   */
  readonly engines: readonly EngineAddress[];
  /** Bearer tokens for operators and their programs. Never give one to a web page. */
  readonly tokens?: TokenLists;
  /**
   * Authenticates end users, who can use only the calls and events that an engine exposes. The function is called for
   * each request that does not carry one of the `tokens`.
   */
  readonly authenticate?: Authenticate;
  /**
   * Other origins whose pages may make calls, including calls with cookies, for example `https://shop.example`. The
   * value `*` allows every origin, but only for calls with bearer tokens.
   */
  readonly origins?: readonly string[];
  /**
   * The path under which the handler serves requests, such as `/api`. Omit it if a router strips the prefix, as Express
   * does for `app.use`.
   */
  readonly prefix?: string;
  /**
   * The memory that calls and streams may use, in MiB. The minimum is 32. The default depends on the heap size and on
   * the container's memory limit.
   */
  readonly memory?: number;
}

/**
 * A request listener for a Node.js HTTP server, which also works as Express middleware. It calls `next` for paths that
 * it does not serve.
 */
export interface HttpHandler {
  (request: IncomingMessage, response: ServerResponse, next?: () => void): void;
  /** An `onRequest` hook for Fastify. It preserves the headers that earlier hooks have set. */
  readonly fastify: (
    request: { readonly raw: IncomingMessage },
    reply: {
      readonly raw: ServerResponse;
      getHeaders(): Readonly<Record<string, OutgoingHttpHeader | undefined>>;
      hijack(): unknown;
    },
    done: () => void,
  ) => void;
  /**
   * Calls `authenticate` again for every open stream, and ends the streams that it refuses. `authenticate` receives the
   * original request that opened the stream, so it must consult the session store to notice a change.
   */
  reauthenticate(): Promise<void>;
  /**
   * Ends this user's streams on all nodes. Call it after a logout. A client that still has a valid credential opens its
   * streams again.
   * @throws CoterieError in the same cases as a command
   */
  endStreams(user: string): Promise<void>;
  /**
   * Ends all streams and refuses further requests. A closing server would otherwise wait for the open streams. The
   * promise resolves when all pending calls have been answered.
   */
  close(): Promise<void>;
}

/**
 * Creates a request handler that serves the engines of a daemon or a member over HTTP. See docs/building/http.md.
 * @param report called to show a problem in the node's status, or with undefined to clear the problem
 * @param refusals is notified of requests that are refused because of a limit. By default, they cause process warnings.
 * @throws TypeError if neither `tokens` nor `authenticate` is given, or if a token or an origin is invalid
 * @throws RangeError if `memory` is invalid
 */
export function httpHandler(
  options: HttpOptions,
  daemon: DaemonOptions = {},
  report?: (problem: Problem | undefined) => void,
  refusals: Refusals = warnings((text) => process.emitWarning(text)),
): HttpHandler {
  refuseUnknownOptions(options, ['engines', 'tokens', 'authenticate', 'origins', 'prefix', 'memory']);
  const { authenticate } = options;
  const tokens = new Tokens(options.tokens ?? {});
  if (tokens.all.length === 0 && typeof authenticate !== 'function')
    throw invalidArgument('serving HTTP needs a bearer token, or the function "authenticate"');
  const gateway = new Gateway(options, { tokens, authenticate }, daemon, {
    warn: (text) => process.emitWarning(text),
    report,
    limits: limitsOf(budgetOf(options.memory)),
    refusals: batched(refusals),
  });
  // An engine that is given only by its name may not be running yet.
  const describe = (engine: EngineAddress) =>
    Promise.resolve('commands' in engine ? (engine as EngineDescription) : undefined);
  void warnOfUnmatchedGrants(tokens, options.engines, describe, (text) => process.emitWarning(text));
  const fastify: HttpHandler['fastify'] = ({ raw: request }, reply, done) => {
    if (!gateway.owns(request)) return done();
    for (const [name, value] of Object.entries(reply.getHeaders()))
      if (value !== undefined) reply.raw.setHeader(name, value);
    reply.hijack();
    gateway.handle(request, reply.raw);
  };
  const handler = (request: IncomingMessage, response: ServerResponse, next?: () => void): void =>
    next === undefined || gateway.owns(request) ? gateway.handle(request, response) : next();
  return Object.assign(handler, {
    fastify,
    reauthenticate: () => gateway.reauthenticate(),
    endStreams: (user: string) =>
      typeof user === 'string'
        ? gateway.endStreams(user)
        : Promise.reject(invalidArgument('"endStreams" takes the id of a user, which is a string')),
    close: () => gateway.close(),
  });
}
