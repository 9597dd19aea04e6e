/* A replica with Socket.IO, which runs the calls that a test posts to it. */
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { Server, type ServerOptions } from 'socket.io';

export interface ReplicaOptions {
  readonly port: number;
  readonly index: number;
  readonly peers: readonly string[];
  /** The checkout of Coterie to run, or the URL of a Redis server. */
  readonly backend: string;
  /** A broadcast that the replica sends as soon as it has started, before its member is ready. It then also reads a session. */
  readonly greeting?: string | undefined;
}

const { port, index, peers, backend, greeting } = JSON.parse(process.argv[2]!) as ReplicaOptions;

async function connect(): Promise<{ adapter: unknown; ready?: Promise<void>; close?(): Promise<void> }> {
  if (backend.startsWith('redis:')) {
    const { createAdapter } = await import('@socket.io/redis-adapter');
    const client = await (await import('redis')).createClient({ url: backend }).connect();
    return { adapter: createAdapter(client, await client.duplicate().connect()) };
  }
  const load = (path: string): Promise<unknown> => import(pathToFileURL(`${backend}/dist/${path}.js`).href);
  const { join } = (await load('index')) as typeof import('coterie');
  const { web } = (await load('web/index')) as typeof import('coterie/web');
  const { createAdapter } = (await load('web/socket.io')) as typeof import('coterie/web/socket.io');
  const { SessionStore } = (await load('web/session')) as typeof import('coterie/web/session');
  const member = await join({
    cluster: 'web',
    members: peers,
    node: index,
    key: false,
    engines: [web],
    folder: false,
  });
  const sessions = new SessionStore(member);
  // A replica that listens at once gets requests before its member is ready. They may time out at the first start.
  if (greeting !== undefined) sessions.get('early').catch(() => undefined);
  const ready = member.ready.then(() => sessions.set(`${index}`, { cookie: {} } as never));
  return { adapter: createAdapter(member), ready, close: () => member.close() };
}

const calls = {
  emit: (note: string) => io.to('private').emit('note', note),
  tell: (user: string) => io.to(user).emit('note', 'personal'),
  leave: (user: string) => io.in(user).socketsLeave('private'),
  count: async (name: string) => (await io.of(name).fetchSockets()).length,
  ask: async (name: string) => (await io.of(name).timeout(10_000).emitWithAck('who')).sort(),
};
export type Call = keyof typeof calls;

const http = createServer((request, response) => {
  text(request)
    .then((argument): unknown => calls[request.url!.slice(1) as Call](argument))
    .catch(String)
    .then((result) => response.end(JSON.stringify(result ?? null)), console.error);
});
const { adapter, ready, close } = await connect();
const io = new Server(http, {
  adapter: adapter as ServerOptions['adapter'],
  cleanupEmptyChildNamespaces: true,
});
io.on('connection', (socket) => void socket.join(['private', socket.handshake.auth['user'] as string]));
io.of(/^\/team-\d+$/).on('connection', (socket) => {
  if (socket.handshake.auth['user'] === 'polite')
    socket.on('disconnect', () => socket.nsp.emit('note', 'bye'));
});
if (greeting !== undefined) calls.emit(greeting);
await ready;
process.once('SIGTERM', () => void Promise.resolve(close?.()).then(() => process.exit()));
http.listen(port, '127.0.0.1', () => console.log('ready'));
