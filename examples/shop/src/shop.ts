/** Starts one replica of the shop. README.md lists the environment variables. */
import { hash, randomUUID } from 'node:crypto';
import { readFileSync, readdirSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import { join } from '@coterie/member';
import { shop } from './engine.js';

const {
  SHOP_MEMBERS = 'shop-0 shop-1 shop-2',
  SHOP_KEY,
  SHOP_SECONDARY_KEY,
  SHOP_TOKEN,
  SHOP_DATA = 'data',
  PORT = '8080',
} = process.env;
const { SHOP_PAYMENT_URL = 'http://payments/charge', SHOP_RESERVATION_MS = '600000' } = process.env;
if (!SHOP_TOKEN) throw new Error('set SHOP_TOKEN to a secret of at least 16 characters');

const member = await join({
  cluster: 'shop',
  members: SHOP_MEMBERS.split(' '),
  key: SHOP_KEY,
  secondaryKey: SHOP_SECONDARY_KEY,
  folder: SHOP_DATA,
  engines: [shop],
  settings: { shop: { payment_url: SHOP_PAYMENT_URL, reservation_ms: SHOP_RESERVATION_MS } },
});
/** Identifies a customer by a secret cookie. A shop with user accounts would look up the session here. */
function authenticate({ headers }: IncomingMessage): { id: string } | undefined {
  const [, secret] = /(?:^|; )customer=([\w-]{36})/.exec(headers.cookie ?? '') ?? [];
  return secret === undefined ? undefined : { id: hash('sha256', secret, 'base64url') };
}
const api = member.http({ engines: [shop], tokens: { full: SHOP_TOKEN }, authenticate, prefix: '/api' });

// The static files: the web page, and the modules of the typed client that the page imports.
const client = new URL('.', import.meta.resolve('@coterie/http/client'));
const files = new Map([['/', new URL('../index.html', import.meta.url)]]);
for (const name of readdirSync(client))
  if (name.endsWith('.js')) files.set(`/client/${name}`, new URL(name, client));

async function answer(path: string): Promise<[status: number, type: string, body: string]> {
  const file = files.get(path);
  if (file) return [200, path === '/' ? 'text/html' : 'text/javascript', readFileSync(file, 'utf8')];
  if (path === '/livez') return [200, 'text/plain', 'alive'];
  if (path === '/metrics') return [200, 'text/plain', await member.metrics()];
  if (path !== '/readyz') return [404, 'text/plain', 'not found'];
  const { ready, reason } = await member.health();
  return [ready ? 200 : 503, 'text/plain', reason];
}

const server = createServer((request, response) =>
  api(request, response, () => {
    if (request.url === '/' && authenticate(request) === undefined)
      response.setHeader('set-cookie', `customer=${randomUUID()}; HttpOnly; SameSite=Lax; Max-Age=31536000`);
    answer(request.url!).then(
      ([status, type, body]) => response.writeHead(status, { 'content-type': type }).end(body),
      (error: unknown) => response.writeHead(503).end(String(error)),
    );
  }),
).listen(PORT);
server.maxConnections = 20_000;

process.once('SIGTERM', () => {
  server.close();
  void api.close().then(() => member.close());
});
void member.closed.then((failure) => {
  if (failure !== undefined) console.error(failure);
  process.exit(failure === undefined ? 0 : 1);
});
