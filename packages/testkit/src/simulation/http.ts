import type { HttpAddress, HttpAnswer, HttpHandler, HttpListener, HttpServer } from '@coterie/sdk';
import type { SimulatedProcess } from './process.js';

/** The HTTP servers of a simulated daemon. Tests call {@link get}, so there are no sockets. */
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
   * Asks the daemon, which answers in the next turn of its event loop.
   * @param url path and query, such as `/readyz?quorate`
   * @throws RangeError if nothing listens on the port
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
