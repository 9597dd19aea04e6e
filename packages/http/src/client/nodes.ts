import { invalidArgument, sleep, unlessAborted } from './portable.js';
import { REFUSED, TYPED_JSON, UNAVAILABLE, USER_HEADER } from './protocol.js';
import { RemoteError, failureOf, tokenFailure } from './remote-error.js';
import type { Credential, UserBinding } from './user-binding.js';

/** The options of `remote`. */
export interface RemoteOptions {
  /** The name of the engine. */
  readonly engine: string;
  /**
   * The base URLs of the nodes, including any path prefix, for example `https://node-1:8406` or
   * `https://shop.example/api`.
   */
  readonly urls: readonly string[];
  /**
   * A bearer token, or a function that returns the current token. The function is called for each request, and again
   * before results are delivered. If it returns the token of a different user, the client ends the work that it was
   * doing for the previous user.
   */
  readonly token?: string | (() => string | Promise<string>);
  /**
   * Makes a web page send its cookies instead of a token. With `same-origin`, the page sends them only to its own site.
   * With `include`, it also sends them to other sites.
   */
  readonly credentials?: 'same-origin' | 'include';
  /**
   * How long a call keeps trying to reach the nodes, in milliseconds. Values above 12 hours are reduced to 12 hours.
   * Default: 30,000.
   */
  readonly timeout?: number;
  /** Replaces the global `fetch`, for example to use a private certificate authority. */
  readonly fetch?: typeof fetch;
}

/** The pause after a round of failures on all nodes. It doubles with each round. */
const FIRST_PAUSE_MS = 200;
const MAX_PAUSE_MS = 4000;
const MAX_RETRY_AFTER_MS = 3_600_000;

/** The nodes of a client. It stays with one until that fails. */
export class Nodes {
  readonly urls: readonly string[];
  /** Called when a node names another user than the last one. */
  userChanged: () => void = () => undefined;
  private at: number;
  private credential: Credential = { authorization: undefined, user: undefined };
  /** By URL: the monotonic time until which a node has asked to be left alone. */
  private readonly busyUntil = new Map<string, number>();

  constructor(private readonly options: RemoteOptions) {
    if (!Array.isArray(options.urls) || options.urls.length === 0)
      throw invalidArgument('"urls" must list at least one URL');
    // A page may name its own server by a path.
    const page = (globalThis as { location?: { href: string } }).location?.href;
    this.urls = options.urls.map((url: string) =>
      new URL(url, page).href.replace(/\/?$/, `/${options.engine}/`),
    );
    if (!this.urls.every((url) => /^https?:/.test(url)))
      throw invalidArgument('each of "urls" begins with http:// or https://');
    const { token, credentials } = options;
    if (typeof token !== 'function' && (token !== undefined || credentials === undefined)) bearer(token);
    this.at = Math.floor(Math.random() * this.urls.length);
  }

  get current(): string {
    return this.urls[this.at]!;
  }

  /** Goes to the next node, unless another call has. After each round of `failures` it pauses. */
  async failOver(url: string, failures: number, signal: AbortSignal): Promise<void> {
    const { length } = this.urls;
    if (url === this.current) this.at = (this.at + 1) % length;
    if (failures % length === 0) await backOff(failures / length, signal);
  }

  /** The first node from the current one on that has not sent `Retry-After`. If all have, it waits for one. */
  async choose(signal: AbortSignal): Promise<string> {
    const { urls, busyUntil } = this;
    while (busyUntil.size > 0 && !signal.aborted) {
      const now = performance.now();
      for (const [url, until] of busyUntil) if (until <= now) busyUntil.delete(url);
      if (urls.some((url) => !busyUntil.has(url))) {
        while (busyUntil.has(this.current)) this.at = (this.at + 1) % urls.length;
        break;
      }
      // All clients have got the same time.
      await sleep(Math.min(...busyUntil.values()) - now + FIRST_PAUSE_MS * Math.random(), signal);
    }
    return this.current;
  }

  /** Sends a POST. @throws RemoteError for a status other than 2xx, and what `fetch` throws */
  async request(
    url: string,
    path: string,
    body: string,
    headers: Record<string, string>,
    binding: UserBinding,
    signal: AbortSignal,
  ): Promise<Response> {
    const { credentials, fetch: send = fetch } = this.options;
    const { credential, expected } = binding.next(await this.currentCredential(signal));
    const { authorization } = credential;
    const response = await send(url + path, {
      method: 'POST',
      body,
      ...(credentials && { credentials }),
      headers: {
        ...(authorization && { authorization }),
        ...(expected && { [USER_HEADER]: expected }),
        'content-type': TYPED_JSON,
        accept: TYPED_JSON,
        ...headers,
      },
      signal,
    });
    const user = response.headers.get(USER_HEADER) ?? (response.ok ? '' : undefined);
    const hasChanged = Boolean(user && credential.user) && user !== credential.user;
    credential.user = user ?? credential.user;
    if (response.ok || (user !== undefined && user === (expected ?? user))) binding.accepted(credential);
    if (hasChanged) this.userChanged();
    if (response.ok) return response;
    const delay = delayOf(response.headers.get('retry-after') ?? '');
    if (delay > 0) this.busyUntil.set(url, performance.now() + Math.min(delay, MAX_RETRY_AFTER_MS));
    throw await failureOf(response);
  }

  /** @throws RemoteError if there is no token */
  async currentCredential(signal: AbortSignal): Promise<Credential> {
    const authorization = await this.authorization(signal);
    if (authorization !== this.credential.authorization) this.credential = { authorization, user: undefined };
    return this.credential;
  }

  private async authorization(signal: AbortSignal): Promise<string | undefined> {
    const { token } = this.options;
    if (typeof token !== 'function') return token && bearer(token);
    let hasReturned = false;
    try {
      const given = await unlessAborted(Promise.resolve(token()), signal);
      hasReturned = true;
      return bearer(given);
    } catch (cause) {
      const code = signal.aborted ? UNAVAILABLE : REFUSED;
      const error = new RemoteError(
        code,
        `there is no token: ${(cause as Error | null)?.message}`,
        false,
        cause,
      );
      throw hasReturned ? error : tokenFailure(error);
    }
  }
}

/** The pause before a retry. @param round counts the failures in a row, from 1 */
export function backOff(round: number, signal: AbortSignal): Promise<void> {
  return sleep(Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** (round - 1)) * (0.5 + Math.random()), signal);
}

function bearer(token: unknown): string {
  if (typeof token === 'string' && /^[!-~]+$/.test(token.trim())) return `Bearer ${token.trim()}`;
  throw invalidArgument('"token" is missing, or is not printable ASCII');
}

/** `Retry-After` has seconds or a date. */
function delayOf(header: string): number {
  return /^\d+$/.test(header) ? 1000 * Number(header) : Date.parse(header) - Date.now();
}
