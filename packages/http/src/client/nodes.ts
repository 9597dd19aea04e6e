import { TYPED_JSON } from './protocol.js';

export interface RemoteOptions {
  /** The name of the engine. */
  readonly engine: string;
  /** Where nodes serve HTTP, each with its prefix: `https://node-1:8406`, `https://shop.example/api`. */
  readonly urls: readonly string[];
  readonly token: string;
  /** Milliseconds for which a call tries the nodes. Default 30,000. */
  readonly timeout?: number;
  /** In place of the global one, for example with a private certificate authority. */
  readonly fetch?: typeof fetch;
}

const PAUSE_MS = 200;

/** The nodes of a client. It stays with one until that fails. */
export class Nodes {
  readonly urls: readonly string[];
  private at: number;

  constructor(private readonly options: RemoteOptions) {
    if (!Array.isArray(options.urls) || options.urls.length === 0)
      throw new TypeError('"urls" must list at least one URL');
    // A page may name its own server by a path.
    const page = (globalThis as { location?: { href: string } }).location?.href;
    this.urls = options.urls.map((url: string) =>
      new URL(url, page).href.replace(/\/?$/, `/${options.engine}/`),
    );
    if (!this.urls.every((url) => /^https?:/.test(url)))
      throw new TypeError('each of "urls" begins with http:// or https://');
    if (!/^[!-~]+$/.test(options.token?.trim() ?? ''))
      throw new TypeError('"token" is missing, or is not printable ASCII');
    this.at = Math.floor(Math.random() * this.urls.length);
  }

  get current(): string {
    return this.urls[this.at]!;
  }

  /** Goes to the next node, unless another call has. After each round of `failures` it pauses. */
  async failOver(url: string, failures: number): Promise<void> {
    if (url === this.current) this.at = (this.at + 1) % this.urls.length;
    if (failures % this.urls.length === 0)
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS * (0.5 + Math.random())));
  }

  /** Without a body it is a GET. */
  request(
    url: string,
    body: string | undefined,
    headers: Record<string, string>,
    signal: AbortSignal,
  ): Promise<Response> {
    const { token, fetch: send = fetch } = this.options;
    return send(url, {
      ...(body !== undefined && { method: 'POST', body }),
      headers: {
        authorization: `Bearer ${token.trim()}`,
        'content-type': TYPED_JSON,
        accept: TYPED_JSON,
        ...headers,
      },
      signal,
    });
  }
}
