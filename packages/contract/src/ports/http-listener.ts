import { token } from './token.js';

/** The address at which an HTTP server listens. */
export interface HttpAddress {
  /** IP address or host name. */
  readonly host: string;
  readonly port: number;
}

/** An HTTP request with the method GET or HEAD. The listener itself responds to requests with any other method. */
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
 * A small HTTP server through which monitoring systems read from a plugin. To limit the time and memory that clients
 * can cost the daemon, it accepts only a few connections, and each connection lasts for one request and at most a few
 * seconds.
 */
export interface HttpListener {
  /**
   * Starts a server at the given address. If the address cannot be used, the promise rejects with a Node.js error whose
   * `code` is, for example, `EADDRINUSE`.
   */
  listen(address: HttpAddress, answer: HttpHandler): Promise<HttpServer>;
}
export const HttpListener = token<HttpListener>('HttpListener');
