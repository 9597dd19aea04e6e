import { once } from 'node:events';
import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http';
import { isIP, type Socket } from 'node:net';
import type {
  HttpAddress,
  HttpAnswer,
  HttpHandler,
  HttpListener,
  HttpRequest,
  HttpServer,
} from '@coterie/contract';
import { hostNames } from '@coterie/contract/transport';

const MAX_CONNECTIONS = 4;
/**
 * Connections that the system keeps for the next turn of the event loop. More than these wait until their client tries
 * again.
 */
const BACKLOG = 16;
/** Milliseconds from the acceptance of a connection to its end. */
const MAX_CONNECTION_MS = 5000;
/** Bytes of a request with its headers. */
const MAX_HEADERS = 8192;

/** Serves HTTP on the event loop of the ring. So every connection has one request, little room and a deadline. */
export class SystemHttpListener implements HttpListener {
  async listen({ host, port }: HttpAddress, answer: HttpHandler): Promise<HttpServer> {
    // Most daemons do not need it.
    const { createServer } = process.getBuiltinModule('node:http');
    // Node.js would resolve a name in its thread pool, where a silent name server delays the exit.
    const [address] = isIP(host) === 0 ? await hostNames.lookUp(host, 'ipv4-6').addresses : [host];
    const server = createServer({ maxHeaderSize: MAX_HEADERS }, responder(answer));
    const sockets = limitConnections(server);
    await once(server.listen({ host: address, port, backlog: BACKLOG }), 'listening');
    server.on('error', () => undefined);
    return {
      close: () =>
        new Promise((resolve) => {
          server.close(() => resolve());
          for (const socket of sockets) socket.destroy();
        }),
    };
  }
}

/** Ends the oldest connection for a new one, so that silent clients do not keep others out. */
function limitConnections(server: Server): ReadonlySet<Socket> {
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => {
    if (sockets.size >= MAX_CONNECTIONS) {
      const [oldest] = sockets;
      sockets.delete(oldest!);
      oldest!.destroy();
    }
    sockets.add(socket);
    const deadline = setTimeout(() => socket.destroy(), MAX_CONNECTION_MS);
    socket.once('close', () => {
      clearTimeout(deadline);
      sockets.delete(socket);
    });
  });
  return sockets;
}

function responder(answer: HttpHandler): RequestListener {
  return (request, response) => {
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      response.setHeader('Allow', 'GET, HEAD');
      return respond(response, plain(405, 'only GET and HEAD work here'));
    }
    void (async () => answer(parse(request)))()
      .catch(() => plain(500, 'the daemon could not answer'))
      .then((given) => respond(response, given));
  };
}

function parse({ url = '/' }: IncomingMessage): HttpRequest {
  const [path = '', ...query] = url.split('?');
  return { path, query: new URLSearchParams(query.join('?')) };
}

function respond(response: ServerResponse, { status, type, body }: HttpAnswer): void {
  response.writeHead(status, {
    'Content-Type': type,
    'Content-Length': Buffer.byteLength(body),
    Connection: 'close',
  });
  response.end(body);
}

function plain(status: number, body: string): HttpAnswer {
  return { status, type: 'text/plain', body: `${body}\n` };
}
