/* What operators read when a limit of HTTP refuses something. */
import { Complaints, type Limit, type Refusals } from '@coterie/sdk';
import { loggerOf } from '@coterie/sdk/host';
import {
  CALL_TIMEOUT_MS,
  MAX_BODY_BYTES,
  PEER_TIMEOUT_MS,
  type Resource,
  type SharedLimit,
} from './limits.js';

const BATCH_MS = 1000;
const MORE_MEMORY =
  'Give the node more memory, or raise "memory" in the http section or in the options of member.http.';
const MORE_NODES = 'Spread the clients over more nodes.';
const ONE_USER =
  "Other users are not affected. Make this user's client keep fewer calls, streams or subscriptions open at a time.";

export const BODY_SIZE: Limit = {
  name: 'body_size',
  what: `A request with a body of over ${MAX_BODY_BYTES} bytes was refused.`,
  hint: 'Split the call.',
};
export const HEADER_SIZE: Limit = {
  name: 'header_size',
  what: 'A request was refused, because its headers are too large.',
  hint: 'Use smaller cookies and tokens, or raise --max-http-header-size of Node.js.',
};
export const REQUEST_TIME: Limit = {
  name: 'request_time',
  what: 'A request was refused, because its headers or its body did not arrive in time.',
  hint: 'Check the network of the clients, or let a proxy buffer their requests.',
};
export const USER_TURN: Limit = {
  name: 'user_turn',
  what: `A call was refused after waiting ${CALL_TIMEOUT_MS / 1000} s for the earlier calls of its user.`,
  hint: ONE_USER,
};
export const SLOW_READER: Limit = {
  name: 'slow_reader',
  what: `A client was disconnected, because it left data unread for ${PEER_TIMEOUT_MS / 1000} s, or over 4 MiB of events.`,
  hint: 'Send smaller results and fewer events, or check the network of the clients.',
};
export const UNREAD_MEMORY: Limit = {
  name: 'unread_memory',
  what: 'The slowest client was disconnected, because all clients together left too much unread.',
  hint: MORE_MEMORY,
};

export function connectionLimit(connections: number): Limit {
  return {
    name: 'connections',
    what: `A connection was closed, because the node takes ${connections}.`,
    hint: 'Raise the limit on open files, and either give the node more memory or raise "memory" in the http section. Alternatively, add nodes.',
  };
}

export function sharedLimit(resource: Resource, limit: SharedLimit, scope: 'node' | 'user'): Limit {
  const name = resource.replace(/[A-Z]/, (letter) => `_${letter.toLowerCase()}`);
  const hint = scope === 'node' ? MORE_NODES : ONE_USER;
  return {
    name: scope === 'node' ? name : `user_${name}`,
    what: `A request was refused, because a ${scope} may have ${Math.floor(limit[scope])} ${limit.what}.`,
    hint: resource.endsWith('Memory') ? `${MORE_MEMORY} ${hint}` : hint,
  };
}

/** Passes the refusals of each limit on once a second, so that a flood of them does not reach the ring's thread. */
export function batched(refusals: Refusals): Refusals {
  const counts = new Map<string, number>();
  const flush = (limit: Limit): void => {
    const count = counts.get(limit.name)!;
    if (count === 0) return void counts.delete(limit.name);
    counts.set(limit.name, 0);
    setTimeout(flush, BATCH_MS, limit).unref();
    refusals.report(limit, count);
  };
  return {
    report(limit, count = 1) {
      const earlier = counts.get(limit.name);
      counts.set(limit.name, (earlier ?? 0) + count);
      if (earlier === undefined) flush(limit);
    },
  };
}

/** For a process that runs no node. */
export function warnings(warn: (text: string) => void): Refusals {
  const complaints = new Complaints(
    loggerOf((_, text) => warn(text)),
    { now: () => performance.now(), wall: Date.now },
  );
  return { report: ({ name, what, hint }) => void complaints.warn(`COTERIE_W_LIMIT: ${what} ${hint}`, name) };
}
