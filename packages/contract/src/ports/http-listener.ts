import { token } from './token.js';

/** The address at which an HTTP server listens. */
export interface HttpAddress {
  /** IP address or host name. */
  readonly host: string;
  readonly port: number;
}

/** A request with the method GET or HEAD. The listener answers all others itself. */
export interface HttpRequest {
  /** The path without the query, such as `/metrics`. */
  readonly path: string;
  readonly query: URLSearchParams;
}

export interface HttpAnswer {
  readonly status: number;
  /** The media type of the body, such as `text/plain`. */
  readonly type: string;
  readonly body: string;
}

export type HttpHandler = (request: HttpRequest) => HttpAnswer | Promise<HttpAnswer>;

export interface HttpServer {
  /** Disconnects all clients. */
  close(): Promise<void>;
}

/**
 * Lets monitoring programs read from a plugin. Clients can take only little time and memory from the daemon: they have
 * few connections, each for one request and a few seconds.
 */
export interface HttpListener {
  /** Rejects if the address cannot be used, with an error of Node.js: its `code` is `EADDRINUSE`, for example. */
  listen(address: HttpAddress, answer: HttpHandler): Promise<HttpServer>;
}
export const HttpListener = token<HttpListener>('HttpListener');
