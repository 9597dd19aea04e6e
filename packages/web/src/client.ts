import { createHash } from 'node:crypto';
import type { DaemonOptions } from '@coterie/sdk/client';
import { use, type CallOptions, type EngineClient } from '@coterie/sdk/define';
import { invalidArgument } from '@coterie/sdk/portable';
import type { Web } from './engine/spec.js';
import type { Name } from './engine/tables.js';
import { web } from './index.js';

/** Long enough for a failover, and short enough for a browser. */
const TIMEOUT_MS = 5000;
/** A table's keys have 1,024 characters at most, and a URL can be longer. */
const MAX_KEY_CHARS = 200;

/** Options of this store, or of one for Redis. A first argument with one of them was passed in place of the member. */
const MISTAKEN = ['prefix', 'ttl', 'exact', 'maxBytes', 'client', 'sendCommand', 'url'];

export type Client = EngineClient<Web>;

/** The node that an adapter uses: a member, the promise that `join` returns, or the address of a daemon. */
export type Node = DaemonOptions | PromiseLike<DaemonOptions>;

const clients = new WeakMap<Node, Client>();

/** The adapters of a member or a daemon share one client, so that their writes travel together. */
export function clientOf(node: Node & { use?(engine: typeof web): unknown }): Client {
  if (Object(node) !== node || MISTAKEN.some((name) => name in node))
    throw invalidArgument(
      'the first argument is a member or the promise that join returns, or {} for the local daemon, and the options are the second argument',
    );
  // A member that lacks the engine says so now, and not at the first request.
  node.use?.(web);
  if (!clients.has(node))
    clients.set(node, 'then' in node ? deferred(Promise.resolve(node).then(clientOf)) : connect(node));
  return clients.get(node)!;
}

/** Returns a client that passes its calls to the promised one, in their order. They fail if the promise is rejected. */
function deferred(promise: Promise<Client>): Client {
  promise.catch(() => undefined);
  const methods = [...web.commands, ...web.queries].map((name) => [
    name,
    (...args: unknown[]) => promise.then((client) => client.call(name, ...args)),
  ]);
  const withOptions = (options: CallOptions): Client =>
    deferred(promise.then((client) => client.withOptions(options)));
  return { ...Object.fromEntries(methods), withOptions } as Client;
}

function connect(node: DaemonOptions & { readonly ready?: Promise<void> }): Client {
  const client = use(web as Web, node, { timeout: TIMEOUT_MS, callSites: false }).withOptions({
    inline: true,
    independent: true,
  });
  // The first command and the first query set up connections, for which no request should wait. No row has this id.
  // A member that is not ready yet would close these connections, with a warning, when it receives the state.
  Promise.resolve(node.ready)
    .then(() => Promise.all([client.remove('hits', ''), client.session('')]))
    .catch(() => undefined);
  return client;
}

/** Returns the key of a row. Without a key, that is the prefix of all rows of this scope, and of no other. */
export function idOf(scope: string, given: unknown = ''): string {
  // A `keyGenerator` or `genid` in JavaScript often returns a number, and keyv passes one on.
  const key = String(given);
  const digest = key.length > MAX_KEY_CHARS ? createHash('sha256').update(key).digest('base64url') : '';
  return `${encodeURIComponent(scope)} ${key.slice(0, MAX_KEY_CHARS)}${digest}`;
}

export async function removeAll(client: Client, name: Name, prefix: string): Promise<void> {
  let after: string | null = null;
  do after = await client.removePage(name, prefix, after);
  while (after !== null);
}

/** Yields the ids of all pages. */
export async function* idsOf(
  page: (after: string | null) => Promise<string[]>,
): AsyncGenerator<string, void> {
  for (let ids = await page(null); ids.length > 0; ids = await page(ids.at(-1)!)) yield* ids;
}
