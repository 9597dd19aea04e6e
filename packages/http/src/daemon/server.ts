/** The thread of a daemon's HTTP server. What it throws, the front-end logs. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { Server as TlsServer } from 'node:https';
import { getPriority, setPriority } from 'node:os';
import { isDeepStrictEqual } from 'node:util';
import { parentPort, workerData } from 'node:worker_threads';
import { Gateway } from '../gateway.js';
import { MAX_CONNECTIONS, PEER_TIMEOUT_MS } from '../limits.js';
import { readFiles, secretsOf } from './credentials.js';
import type { ServerData, ServerNote } from './settings.js';

const HEADERS_TIMEOUT_MS = 10_000;
/** Above the minute after which load balancers close an idle connection. */
const KEEP_ALIVE_MS = 65_000;
const REREAD_MS = 5000;
const MAX_LOGGED_FAULTS = 10;

const { section, engines, path } = workerData as ServerData;
const tell = (note: ServerNote): void => parentPort!.postMessage(note);

// On Linux this changes only the calling thread, which has inherited the daemon's priority.
if (process.platform === 'linux' && getPriority() < 0) setPriority(0);

const warn = (text: string): void => tell({ kind: 'warning', text });
let files = await readFiles(section);
const secrets = secretsOf(section, files);
if (secrets.faults.length > 0) throw new Error(secrets.faults[0]);
const origins = section.origins?.match(/[^\s,]+/g) ?? [];
const gateway = new Gateway(
  { engines, origins },
  secrets,
  { path },
  { warn, report: (problem) => tell({ kind: 'problem', problem }) },
);
const limits = {
  headersTimeout: HEADERS_TIMEOUT_MS,
  handshakeTimeout: HEADERS_TIMEOUT_MS,
  requestTimeout: PEER_TIMEOUT_MS,
  keepAliveTimeout: KEEP_ALIVE_MS,
  connectionsCheckingInterval: 1000,
};
const server =
  secrets.tls === undefined ? createServer(limits) : new TlsServer({ ...limits, ...secrets.tls });
server.on('request', (request, response) => gateway.handle(request, response));
server.maxConnections = Math.min(MAX_CONNECTIONS, Math.floor((await descriptorLimit()) / 2));
const colon = section.listen.lastIndexOf(':');
server.listen(
  Number(section.listen.slice(colon + 1)),
  section.listen.slice(0, colon).replace(/^\[|\]$/g, ''),
);
await once(server, 'listening');
tell({ kind: 'listening' });

setInterval(() => void reread(), REREAD_MS);

await once(parentPort!, 'message');
server.close();
await gateway.close();
process.exit();

/** Tokens, keys and certificates are rotated without a change of the configuration. */
async function reread(): Promise<void> {
  const next = await readFiles(section);
  if (isDeepStrictEqual(next, files)) return;
  files = next;
  const { tls, faults, ...credentials } = secretsOf(section, next);
  for (const fault of faults.slice(0, MAX_LOGGED_FAULTS)) warn(`COTERIE_W_HTTP_CREDENTIALS: ${fault}`);
  if (server instanceof TlsServer && tls !== undefined) server.setSecureContext(tls);
  await gateway.reauthenticate(credentials);
}

/** The daemon needs descriptors for its store and its other clients. */
async function descriptorLimit(): Promise<number> {
  const text = await readFile('/proc/self/limits', 'latin1').catch(() => '');
  return Number(/^Max open files +(\d+)/m.exec(text)?.[1] ?? Infinity);
}
