/** The thread of a daemon's HTTP server. What it throws, the front-end logs. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { Server as TlsServer } from 'node:https';
import { getPriority, setPriority } from 'node:os';
import { isDeepStrictEqual } from 'node:util';
import { parentPort, workerData } from 'node:worker_threads';
import { httpHandler } from '../handler.js';
import { MAX_CONNECTIONS, PEER_TIMEOUT_MS } from '../limits.js';
import { readCredentials } from './credentials.js';
import type { ServerData, ServerNote } from './settings.js';

const HEADERS_TIMEOUT_MS = 10_000;
/** Above the minute after which load balancers close an idle connection. */
const KEEP_ALIVE_MS = 65_000;
const REREAD_MS = 5000;

const { section, engines, path } = workerData as ServerData;
const tell = (note: ServerNote): void => parentPort!.postMessage(note);

// On Linux this changes only the calling thread, which has inherited the daemon's priority.
if (process.platform === 'linux' && getPriority() < 0) setPriority(0);

let credentials = await readCredentials(section);
let handler = httpHandler({ engines, tokens: credentials.tokens }, { path });
const limits = {
  headersTimeout: HEADERS_TIMEOUT_MS,
  handshakeTimeout: HEADERS_TIMEOUT_MS,
  requestTimeout: PEER_TIMEOUT_MS,
  keepAliveTimeout: KEEP_ALIVE_MS,
  connectionsCheckingInterval: 1000,
};
const server =
  credentials.tls === undefined ? createServer(limits) : new TlsServer({ ...limits, ...credentials.tls });
server.on('request', (request, response) => handler(request, response));
server.maxConnections = Math.min(MAX_CONNECTIONS, Math.floor((await descriptorLimit()) / 2));
const colon = section.listen.lastIndexOf(':');
server.listen(
  Number(section.listen.slice(colon + 1)),
  section.listen.slice(0, colon).replace(/^\[|\]$/g, ''),
);
await once(server, 'listening');
tell({ kind: 'listening' });

let fault = '';
setInterval(() => {
  reread().then(
    () => (fault = ''),
    ({ message }: Error) => {
      if (message !== fault)
        tell({ kind: 'warning', text: `keeps the earlier tokens and certificate: ${message}` });
      fault = message;
    },
  );
}, REREAD_MS);

await once(parentPort!, 'message');
server.close();
await handler.close();
process.exit();

/** Tokens and certificates are rotated without a change of the configuration. */
async function reread(): Promise<void> {
  const next = await readCredentials(section);
  if (!isDeepStrictEqual(next.tokens, credentials.tokens)) {
    const earlier = handler;
    handler = httpHandler({ engines, tokens: next.tokens }, { path });
    credentials = { ...credentials, tokens: next.tokens };
    // That ends the streams of a revoked token too.
    void earlier.close();
  }
  if (server instanceof TlsServer && !isDeepStrictEqual(next.tls, credentials.tls))
    server.setSecureContext(next.tls!);
  credentials = next;
}

/** The daemon needs descriptors for its store and its other clients. */
async function descriptorLimit(): Promise<number> {
  const text = await readFile('/proc/self/limits', 'latin1').catch(() => '');
  return Number(/^Max open files +(\d+)/m.exec(text)?.[1] ?? Infinity);
}
