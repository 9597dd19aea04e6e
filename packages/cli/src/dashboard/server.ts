import { once } from 'node:events';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { isIP, type AddressInfo, type Socket } from 'node:net';
import { printable } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import type { EngineData, Listing, Update } from '../../page/update.js';
import { pageFiles } from './files.js';

// An import would load all of undici, also for `coterie --help`.
const { createServer } = process.getBuiltinModule('node:http');

const MAX_CONNECTIONS = 128;
/** Bytes of a request with its headers. Its URL may contain the longest key of a table. */
const MAX_HEADERS = 131_072;

const headers = {
  'Content-Security-Policy': [
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'",
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'",
  ].join('; '),
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'no-referrer',
  'X-Content-Type-Options': 'nosniff',
  'Cache-Control': 'no-store',
};

export interface DashboardPlace {
  readonly host: string;
  /** 0: any that is free. */
  readonly port: number;
  /** Milliseconds for a request to arrive, and for a browser to continue reading. */
  readonly patience?: number;
  /** Resolves to the reason why the peer of this connection may not look, or to undefined. */
  readonly refusal?: ((socket: Socket) => Promise<string | undefined>) | undefined;
}

/** What the server tells the page. */
export interface Source {
  since(time: number): Promise<Update>;
  /** Resolves to the keys as the peer of the socket may see them. */
  database(socket: Socket): Promise<Listing>;
  /** @throws Error also if the peer of the socket may not see it */
  engineData(query: URLSearchParams, socket: Socket): Promise<EngineData>;
}

/** Serves the page to browsers. It only answers, and never changes anything. */
export class DashboardServer implements AsyncDisposable {
  private readonly files = pageFiles();
  private readonly server: Server;

  private constructor(
    private readonly source: Source,
    private readonly host: string,
    private readonly patience: number,
    private readonly refusal: DashboardPlace['refusal'],
  ) {
    const limits = { maxHeaderSize: MAX_HEADERS, headersTimeout: patience, requestTimeout: patience };
    this.server = createServer({ ...limits, connectionsCheckingInterval: patience }, (request, response) =>
      this.admit(request, response),
    );
    this.server.maxConnections = MAX_CONNECTIONS;
  }

  /** @throws CoterieError COTERIE_E_USAGE if the address cannot be used */
  static async listen(
    source: Source,
    { host, port, patience = 5000, refusal }: DashboardPlace,
  ): Promise<DashboardServer> {
    const dashboard = new DashboardServer(source, host.toLowerCase(), patience, refusal);
    const { server } = dashboard;
    await once(server.listen({ host, port }), 'listening').catch(
      ({ message, code }: NodeJS.ErrnoException) => {
        const hint = code === 'EADDRINUSE' ? ': choose another one with --port' : '';
        throw new CoterieError('COTERIE_E_USAGE', `the dashboard cannot listen: ${message}${hint}`);
      },
    );
    return dashboard;
  }

  get url(): string {
    const { address, port } = this.server.address() as AddressInfo;
    return `http://${address.includes(':') ? `[${address}]` : address}:${port}/`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = new Promise((resolve) => this.server.close(resolve));
    this.server.closeAllConnections();
    await closed;
  }

  private admit(request: IncomingMessage, response: ServerResponse): void {
    for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
    if (this.refusal === undefined) return this.answer(request, response);
    this.refusal(request.socket).then(
      (reason) => {
        if (reason === undefined) return this.answer(request, response);
        response.setHeader('Connection', 'close');
        this.refuse(response, 403, reason);
      },
      () => response.destroy(),
    );
  }

  private answer(request: IncomingMessage, response: ServerResponse): void {
    const [path = '', search] = (request.url ?? '').split('?');
    const query = new URLSearchParams(search);
    const file = this.files.get(path);
    if (!this.isOwn(request.headers.host)) {
      this.refuse(response, 403, 'Use the IP address of this machine, or localhost, in the URL.');
    } else if (request.method !== 'GET' && request.method !== 'HEAD') {
      response.setHeader('Allow', 'GET, HEAD');
      this.refuse(response, 405, 'The dashboard is read-only: only GET and HEAD are allowed.');
    } else if (file === undefined ? isForeign(request) : isForeignScript(request)) {
      this.refuse(response, 403, 'Cross-site requests are not allowed.');
    } else if (file !== undefined) {
      this.send(response, 200, file.type, file.body);
    } else if (path === '/updates') void this.list(response, this.source.since(Number(query.get('after'))));
    else if (path === '/database') void this.list(response, this.source.database(request.socket));
    else if (path === '/data') void this.list(response, this.source.engineData(query, request.socket));
    else this.refuse(response, 404, 'Page not found.');
  }

  /**
   * A page from elsewhere can give its own name the address of this machine. An address in numbers is nobody's name.
   */
  private isOwn(host = ''): boolean {
    const name = host
      .toLowerCase()
      .replace(/:\d*$/, '')
      .replace(/^\[(.*)\]$/, '$1');
    return name === 'localhost' || isIP(name) !== 0 || name === this.host;
  }

  private async list(response: ServerResponse, listing: Promise<object>): Promise<void> {
    try {
      this.send(response, 200, 'application/json', json(await listing));
    } catch (error) {
      this.refuse(response, 503, (error as Error).message);
    }
  }

  private refuse(response: ServerResponse, status: number, reason: string): void {
    this.send(response, status, 'text/plain; charset=utf-8', `${reason}\n`);
  }

  private send(response: ServerResponse, status: number, type: string, body: string | Buffer): void {
    // A browser that stops reading must not keep the answer here.
    response.setTimeout(this.patience, () => response.destroy());
    response.writeHead(status, { 'Content-Type': type, 'Content-Length': Buffer.byteLength(body) }).end(body);
  }
}

/** Is the request from a page elsewhere? It could not read the answer, but it could keep the daemon busy. */
function isForeign(request: IncomingMessage): boolean {
  const { 'sec-fetch-site': site = 'none' } = request.headers;
  return (site !== 'same-origin' && site !== 'none') || hasForeignOrigin(request);
}

/**
 * Links from elsewhere may lead to the page. Its own modules come with an Origin, which behind a proxy is the proxy's.
 */
function isForeignScript(request: IncomingMessage): boolean {
  return hasForeignOrigin(request) && request.headers['sec-fetch-site'] !== 'same-origin';
}

/** Browsers send Sec-Fetch-Site only to localhost and over TLS, but Origin everywhere. */
function hasForeignOrigin({ headers: { origin, host = '' } }: IncomingMessage): boolean {
  return origin !== undefined && origin.toLowerCase().replace(/^https?:\/\//, '') !== host.toLowerCase();
}

/** Texts of users without control characters. */
function json(value: unknown): string {
  return JSON.stringify(value, (_, part: unknown) => (typeof part === 'string' ? printable(part) : part));
}
