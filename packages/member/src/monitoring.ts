import type { HttpAddress, HttpAnswer, HttpHandler, HttpListener, HttpServer } from '@coterie/sdk';

/** Gives the answers of the metrics plugin to the program, which has a web server of its own. */
export class Monitoring implements HttpListener {
  private handler: HttpHandler | undefined;

  /** @param network if given, it also listens at the plugin's address */
  constructor(private readonly network: HttpListener | undefined) {}

  async listen(address: HttpAddress, answer: HttpHandler): Promise<HttpServer> {
    this.handler = answer;
    return (await this.network?.listen(address, answer)) ?? { close: () => Promise.resolve() };
  }

  async ask(url: string): Promise<HttpAnswer> {
    if (this.handler === undefined) throw new Error('the metrics plugin has not started');
    const [path = '', query] = url.split('?');
    return this.handler({ path, query: new URLSearchParams(query) });
  }
}
