import type { HttpAddress, HttpAnswer, HttpHandler, HttpListener, HttpServer } from '@coterie/sdk';
import type { SimulatedProcess } from './process.js';

/** The HTTP servers of a simulated daemon. They open no sockets: a test sends its requests by calling {@link get}. */
export class SimulatedHttp implements HttpListener {
  /** By port. */
  private readonly servers = new Map<number, HttpHandler>();

  constructor(private readonly process: SimulatedProcess) {}

  async listen({ port }: HttpAddress, answer: HttpHandler): Promise<HttpServer> {
    if (this.servers.has(port))
      throw Object.assign(new Error(`port ${port} is in use`), { code: 'EADDRINUSE' });
    this.servers.set(port, answer);
    return { close: async () => void this.servers.delete(port) };
  }

  /**
   * Sends a GET request to the daemon, which responds in the next turn of its event loop.
   * @param url the path and the query string, such as `/readyz?quorate`
   * @throws RangeError if no server is listening on the port
   */
  get(port: number, url: string): Promise<HttpAnswer> {
    const answer = this.servers.get(port);
    if (answer === undefined || !this.process.alive)
      return Promise.reject(new RangeError(`nothing listens on port ${port}`));
    const [path = '', query] = url.split('?');
    const request = { path, query: new URLSearchParams(query) };
    return new Promise((resolve, reject) =>
      this.process.input(() => void (async () => answer(request))().then(resolve, reject)),
    );
  }
}
