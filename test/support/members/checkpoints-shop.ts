/**
 * A shop on checkpoint tables and locks. Each of them takes orders over HTTP, all of them keep all orders on their disks, and one of them at
 * a time bills.
 *
 *   SHOP_MEMBERS  host names of all replicas, separated by blanks; a port may follow each, as in 127.0.0.1:5601
 *   SHOP_KEY      the secret that the replicas share
 *   SHOP_DATA     the folder for the orders
 *   PORT          of the web server, or the path of a Unix socket
 */
import { randomUUID } from 'node:crypto';
import { createServer, type IncomingMessage } from 'node:http';
import { setTimeout } from 'node:timers/promises';
import { json } from '@coterie/sdk/json';
import { CheckpointsClient, type Table } from '@coterie/engine-checkpoints/client';
import { LocksClient } from '@coterie/engine-locks/client';
import { join } from '@coterie/member';

interface Order {
  readonly item: string;
  readonly billedBy?: number;
}
const Order = json<Order>({
  type: 'object',
  properties: { item: { type: 'string', minLength: 1, maxLength: 100 }, billedBy: { type: 'integer' } },
  required: ['item'],
});

const { SHOP_MEMBERS = 'shop-0 shop-1 shop-2', SHOP_KEY, SHOP_DATA = 'data', PORT = '8080' } = process.env;

const member = await join({
  cluster: 'shop',
  members: SHOP_MEMBERS.split(' '),
  key: SHOP_KEY,
  folder: SHOP_DATA,
  stallTimeout: 10_000,
});
/** Undefined until the cluster has quorum. The probes are answered before. */
let orders: Table<Order> | undefined;

async function answer({ method, url = '/' }: IncomingMessage): Promise<[status: number, body: string]> {
  const { pathname, searchParams } = new URL(url, 'http://shop');
  if (pathname === '/livez') return [200, 'alive'];
  if (pathname === '/metrics') return [200, await member.metrics()];
  if (orders === undefined) return [503, 'starting'];
  if (pathname === '/readyz') {
    const { ready, reason } = await member.health();
    return [ready ? 200 : 503, reason];
  }
  if (pathname !== '/') return [404, 'not found'];
  if (method === 'POST') {
    const number = randomUUID();
    await orders.set(number, { item: searchParams.get('item') ?? '' });
    return [201, number];
  }
  const all = [];
  for await (const [number, { value }] of orders) all.push({ number, ...value });
  return [200, JSON.stringify(all)];
}

const server = createServer((request, response) => {
  void answer(request)
    // A TypeError is about the URL, or an order that does not fit the schema.
    .catch((error: unknown) => [error instanceof TypeError ? 400 : 503, String(error)] as const)
    .then(([status, body]) => response.writeHead(status, { 'content-type': 'text/plain' }).end(body));
}).listen(PORT);

process.once('SIGTERM', () => server.close(() => void member.close()));
void member.closed.then((failure) => {
  if (failure !== undefined) console.error(failure);
  process.exit(failure === undefined ? 0 : 1);
});

async function bill(table: Table<Order>, signal: AbortSignal): Promise<void> {
  for await (const change of table.watch({ signal })) {
    if (change.kind !== 'set' || change.value.billedBy !== undefined) continue;
    await table.set(
      change.key,
      { ...change.value, billedBy: member.nodeId },
      { ifVersion: change.version, signal },
    );
  }
}

const checkpoints = await CheckpointsClient.connect(member);
const table = (orders = await checkpoints.open('orders', { value: Order, durable: true }));
const locks = await LocksClient.connect(member);
await locks.lead('billing', async (signal) => {
  console.log(`replica ${member.nodeId} bills`);
  for (; ; await setTimeout(1000, undefined, { signal }))
    await bill(table, signal).catch(
      (error: unknown) => signal.aborted || console.error(`billing: ${String(error)}`),
    );
});
