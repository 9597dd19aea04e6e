import { createHash } from 'node:crypto';
import type { DaemonOptions } from '@coterie/sdk/client';
import { use, type EngineClient } from '@coterie/sdk/define';
import { web } from './web.js';

/** Long enough for a failover, and short enough for a browser. */
const TIMEOUT_MS = 5000;
/** A table's keys have 1,024 characters at most, and a URL can be longer. */
const MAX_KEY_CHARS = 200;

export type Client = EngineClient<typeof web>;

const clients = new WeakMap<DaemonOptions, Client>();

/** The adapters of a member or a daemon share one client, so that their writes travel together. */
export function clientOf(node: DaemonOptions & { use?(engine: typeof web): unknown }): Client {
  if (['prefix', 'exact', 'maxBytes'].some((option) => option in node))
    throw new TypeError(
      'the options are the second argument: the first is a member, or {} for the local daemon',
    );
  // A member that lacks the engine says so now, and not at the first request.
  node.use?.(web);
  if (!clients.has(node)) clients.set(node, connect(node));
  return clients.get(node)!;
}

function connect(node: DaemonOptions): Client {
  const client = use(web, node, { timeout: TIMEOUT_MS, callSites: false }).withOptions({
    inline: true,
    independent: true,
  });
  // The first command and the first query set up connections, for which no request should wait. No row has this id.
  void Promise.allSettled([client.remove('hits', ''), client.session('')]);
  return client;
}

/** Returns the key of a row. Without `key`, that is the prefix of all rows of this scope, and of no other. */
export function idOf(scope: string, key = ''): string {
  const digest = key.length > MAX_KEY_CHARS ? createHash('sha256').update(key).digest('base64url') : '';
  return `${encodeURIComponent(scope)} ${key.slice(0, MAX_KEY_CHARS)}${digest}`;
}

export async function removeAll(
  client: Client,
  name: Parameters<Client['remove']>[0],
  scope: string,
): Promise<void> {
  let after: string | null = null;
  do after = await client.removePage(name, idOf(scope), after);
  while (after !== null);
}
