import type { IncomingMessage, OutgoingHttpHeader, ServerResponse } from 'node:http';
import type { Problem, Refusals } from '@coterie/sdk';
import type { DaemonOptions } from '@coterie/sdk/client';
import type { EngineDescription } from '@coterie/sdk/define';
import { invalidArgument } from '@coterie/sdk/portable';
import type { Authenticate } from './access/authenticator.js';
import { Tokens, type TokenLists } from './access/tokens.js';
import { warnOfUnmatchedGrants } from './access/unmatched-grants.js';
import { Gateway } from './gateway.js';
import { budgetOf, limitsOf } from './limits.js';
import { batched, warnings } from './refusals.js';
import type { EngineAddress } from './served-engine.js';

export interface HttpOptions {
  /** Definitions from `defineEngine`, or their names and services. */
  readonly engines: readonly EngineAddress[];
  /** Bearer tokens for operators and their programs. Never give one to a web page. */
  readonly tokens?: TokenLists;
  /**
   * Authenticates end users, who can reach only what an engine exposes. Called for each request without a known token.
   */
  readonly authenticate?: Authenticate;
  /**
   * The other origins whose pages may call, also with cookies: `https://shop.example`. `*` admits any origin, with
   * bearer tokens only.
   */
  readonly origins?: readonly string[];
  /**
   * The path under which the handler serves, such as `/api`. Omit it where a router strips it, as `app.use` of Express
   * does.
   */
  readonly prefix?: string;
  /** The MiB that calls and streams may hold, at least 32. The default follows the heap and the container. */
  readonly memory?: number;
}

/** A listener for Node's HTTP server, and middleware for Express. It calls `next` for paths that are not its own. */
export interface HttpHandler {
  (request: IncomingMessage, response: ServerResponse, next?: () => void): void;
  /** The hook `onRequest` for Fastify. It keeps the headers that earlier hooks have set. */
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
   * Calls `authenticate` again for all open streams, and ends those that it refuses. It gets the requests that opened
   * them, so it has to ask the session store.
   */
  reauthenticate(): Promise<void>;
  /**
   * Ends the streams of this user on all nodes. Call it after a logout. A client that still has a valid credential
   * opens them again.
   * @throws CoterieError like a command
   */
  endStreams(user: string): Promise<void>;
  /**
   * Ends the streams, which a server would wait for, and refuses further requests. Resolves when all calls have their
   * answers.
   */
  close(): Promise<void>;
}

/**
 * Serves engines of a daemon or a member over HTTP: see docs/building/http.md.
 * @param report shows a problem in the status of the node, or with undefined removes it
 * @param refusals gets the refusals for limits. By default they are warnings of the process.
 * @throws TypeError without tokens and `authenticate`, or for an invalid token or origin
 * @throws RangeError for an invalid `memory`
 */
export function httpHandler(
  options: HttpOptions,
  daemon: DaemonOptions = {},
  report?: (problem: Problem | undefined) => void,
  refusals: Refusals = warnings((text) => process.emitWarning(text)),
): HttpHandler {
  const { authenticate } = options;
  const tokens = new Tokens(options.tokens ?? {});
  if (tokens.size === 0 && typeof authenticate !== 'function')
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
