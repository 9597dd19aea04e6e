import { hash } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { TraceContext } from '@coterie/sdk';
import type { CallOptions, EngineDescription, Identity } from '@coterie/sdk/define';
import { USER_CHANGED, USER_HEADER } from '../client/protocol.js';
import { Refusal, invalidCall } from '../problem.js';

/** Who has sent a request: the holder of an operator's token, or an end user. */
export interface Principal {
  readonly access: 'full' | 'read' | 'user';
  /** All that a token may use: `shop.order`, `shop.events.settled`. Absent if it is not limited by names. */
  readonly only?: ReadonlySet<string>;
  readonly auth?: Identity;
  /** The name of the token, also if it calls for a user. */
  readonly operator?: string | undefined;
  /** The trace context of its request. */
  readonly trace?: TraceContext;
  /** Milliseconds since 1970. */
  readonly expires?: number;
}

export type Kind = 'command' | 'query' | 'event';

/** Returns why the principal cannot use this name of the engine, or undefined if it can. */
export function refusalFor(
  { access, only }: Principal,
  { name: engine, commands, queries, events, exposed }: EngineDescription,
  kind: Kind,
  name: string,
): Refusal | undefined {
  const title = kind === 'event' ? `${engine}.events.${name}` : `${engine}.${name}`;
  // A user does not learn which other names there are.
  const open = kind === 'event' ? Object.keys(exposed?.events ?? {}) : (exposed?.calls ?? []);
  if (access === 'user' && !open.includes(name))
    return new Refusal(403, `${title} is not exposed to users`, {}, 'COTERIE_E_CALL_FORBIDDEN');
  if (!{ command: commands, query: queries, event: events }[kind].includes(name))
    return invalidCall(
      404,
      `${engine} has no such ${kind === 'command' ? 'command or query' : kind}: see openapi.json`,
    );
  if (access === 'read' && kind === 'command') return new Refusal(403, 'the token is read-only');
  if (only?.has(title) === false) return new Refusal(403, `the token is not for ${title}`);
  return undefined;
}

/** @throws Refusal */
export function permit(...request: Parameters<typeof refusalFor>): void {
  const refusal = refusalFor(...request);
  if (refusal !== undefined) throw refusal;
}

/** The user whom a request names, or else its sender. @throws Refusal */
export function onBehalfOf(sender: Principal, auth: Identity | undefined): Principal {
  if (auth === undefined) return sender;
  if (sender.access === 'full' && sender.only === undefined)
    return { access: 'user', auth, operator: sender.operator };
  throw new Refusal(403, 'only a full token may call for a user', {}, 'COTERIE_E_CALL_FORBIDDEN');
}

export function withTrace(principal: Principal, { headers }: IncomingMessage): Principal {
  const { traceparent, tracestate } = headers as TraceContext;
  return traceparent === undefined ? principal : { ...principal, trace: { traceparent, tracestate } };
}

/** What the engine and the call hooks learn about the principal. */
export function callOptionsOf({ auth, operator, trace }: Principal): CallOptions {
  return { ...(auth && { auth }), operator, trace };
}

/** Names the sender's user in the response. @throws Refusal if the request continues the work of another user */
export function confirmUser({ auth }: Principal, request: IncomingMessage, response: ServerResponse): void {
  const user = auth === undefined ? 'operator' : hash('sha256', auth.id, 'base64url').slice(0, 22);
  response.setHeader(USER_HEADER, user);
  if ((request.headers[USER_HEADER] ?? user) !== user)
    throw new Refusal(409, 'the credential is now that of another user', {}, USER_CHANGED);
}
