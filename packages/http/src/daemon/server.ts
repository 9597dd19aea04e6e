/** The thread of a daemon's HTTP server. What it throws, the front-end logs. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { Server as TlsServer } from 'node:https';
import type { Socket } from 'node:net';
import { getPriority, setPriority } from 'node:os';
import { isDeepStrictEqual } from 'node:util';
import { parentPort, workerData } from 'node:worker_threads';
import type { Problem } from '@coterie/sdk';
import { describeEngine } from '@coterie/sdk/define';
import type { Tokens } from '../access/tokens.js';
import { warnOfUnmatchedGrants } from '../access/unmatched-grants.js';
import { Gateway } from '../gateway.js';
import { PEER_TIMEOUT_MS, budgetOf, limitsOf } from '../limits.js';
import { HEADER_SIZE, REQUEST_TIME, batched, connectionLimit } from '../refusals.js';
import type { EngineAddress } from '../served-engine.js';
import { expiryProblem } from './certificate.js';
import { readFiles, secretsOf } from './credentials.js';
import { PluginQuestions } from './plugin-questions.js';
import type { Answer, ServerData, ServerNote, StopOrder } from './settings.js';

// An import would load all of undici.
const { createServer } = process.getBuiltinModule('node:http');

const HEADERS_TIMEOUT_MS = 10_000;
/** Above the minute after which load balancers close an idle connection. */
const KEEP_ALIVE_MS = 65_000;
const REREAD_MS = 5000;
const DESCRIBE_WAIT_MS = 60_000;
const MAX_LOGGED_FAULTS = 10;

const { section, engines, path, hasPlugin } = workerData as ServerData;
const tell = (note: ServerNote): void => parentPort!.postMessage(note);

// On Linux this changes only the calling thread, which has inherited the daemon's priority.
if (process.platform === 'linux' && getPriority() < 0) setPriority(0);

const warn = (text: string): void => tell({ kind: 'warning', text });
const questions = new PluginQuestions(tell);
const plugin = hasPlugin ? questions.authenticate.bind(questions) : undefined;
const stopOrder = new Promise<StopOrder>((resolve) =>
  parentPort!.on('message', (message: Answer | StopOrder) =>
    'id' in message ? questions.answered(message) : resolve(message),
  ),
);
let files = await readFiles(section);
const secrets = secretsOf(section, files, plugin);
if (secrets.faults.length > 0) throw new Error(secrets.faults[0]);
const origins = section.origins?.match(/[^\s,]+/g) ?? [];
const limits = limitsOf(budgetOf(section.memory));
const refusals = batched({ report: (limit, count) => tell({ kind: 'refused', limit, count }) });
const gateway = new Gateway(
  { engines, origins },
  secrets,
  { path },
  { limits, refusals, warn, report: (problem) => tell({ kind: 'problem', about: 'keys', problem }) },
);
const timeouts = {
  headersTimeout: HEADERS_TIMEOUT_MS,
  handshakeTimeout: HEADERS_TIMEOUT_MS,
  requestTimeout: PEER_TIMEOUT_MS,
  keepAliveTimeout: KEEP_ALIVE_MS,
  connectionsCheckingInterval: 1000,
};
const server =
  secrets.tls === undefined ? createServer(timeouts) : new TlsServer({ ...timeouts, ...secrets.tls });
server.on('request', (request, response) => gateway.handle(request, response));
server.maxConnections = Math.min(limits.connections, Math.floor((await descriptorLimit()) / 2));
server.on('drop', () => refusals.report(connectionLimit(server.maxConnections)));
// A listener for `clientError` would have to answer in place of Node.js.
server.on(secrets.tls ? 'secureConnection' : 'connection', (socket: Socket) =>
  socket.on('error', reportLimit),
);
const colon = section.listen.lastIndexOf(':');
server.listen(
  Number(section.listen.slice(colon + 1)),
  section.listen.slice(0, colon).replace(/^\[|\]$/g, ''),
);
await once(server, 'listening');
tell({ kind: 'listening' });

/** An invalid file leaves the working certificate in use. */
let tlsInUse = secrets.tls;
let expiry: Problem | undefined;
checkExpiry();
reportFaults(secrets.warnings);
checkGrants(secrets.tokens);
setInterval(() => void reread().then(checkExpiry), REREAD_MS);

const { hasNodeLeft } = await stopOrder;
server.close();
await gateway.close(hasNodeLeft);
// The responses to the last calls have yet to be written.
await new Promise(setImmediate);
process.exit();

function reportLimit(this: Socket, { code }: NodeJS.ErrnoException): void {
  if (code === 'HPE_HEADER_OVERFLOW') refusals.report(HEADER_SIZE);
  // Browsers open connections that they never use.
  else if (code === 'ERR_HTTP_REQUEST_TIMEOUT' && this.bytesRead > 0) refusals.report(REQUEST_TIME);
}

/** Tokens, keys and certificates are rotated without a change of the configuration. */
async function reread(): Promise<void> {
  const next = await readFiles(section);
  if (isDeepStrictEqual(next, files)) return;
  files = next;
  const { tls, faults, warnings, ...credentials } = secretsOf(section, next, plugin);
  reportFaults([...faults, ...warnings]);
  if (server instanceof TlsServer && tls !== undefined) server.setSecureContext((tlsInUse = tls));
  checkGrants(credentials.tokens);
  await gateway.reauthenticate(credentials);
}

function reportFaults(faults: readonly string[]): void {
  for (const fault of faults.slice(0, MAX_LOGGED_FAULTS)) warn(`COTERIE_W_HTTP_CREDENTIALS: ${fault}`);
  const what = `A file of the http section has a problem: ${faults[0]}.`;
  const hint = 'Correct the file. The node reads it again automatically, and logs any further problems.';
  tell({ kind: 'problem', about: 'credentials', problem: faults.length > 0 ? { what, hint } : undefined });
}

function checkExpiry(): void {
  const problem = tlsInUse && expiryProblem(tlsInUse, Date.now());
  if (problem?.what !== expiry?.what) tell({ kind: 'problem', about: 'certificate', problem });
  expiry = problem;
}

function checkGrants(tokens: Tokens): void {
  // An engine answers only after its node has joined a ring.
  const describe = (engine: EngineAddress) => describeEngine(engine, { path, wait: DESCRIBE_WAIT_MS });
  void warnOfUnmatchedGrants(tokens, engines, describe, warn);
}

/** The daemon needs descriptors for its store and its other clients. */
async function descriptorLimit(): Promise<number> {
  const text = await readFile('/proc/self/limits', 'latin1').catch(() => '');
  return Number(/^Max open files +(\d+)/m.exec(text)?.[1] ?? Infinity);
}
