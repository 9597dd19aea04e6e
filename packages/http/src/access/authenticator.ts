import type { IncomingMessage } from 'node:http';
import { checkIdentity, type Identity } from '@coterie/sdk/define';
import { oneLine } from '@coterie/sdk/portable';
import { CALL_TIMEOUT_MS } from '../limits.js';
import { Refusal } from '../problem.js';
import { claimsOf } from './claims.js';
import type { Origins } from './origins.js';
import type { Principal } from './principal.js';
import type { Tokens } from './tokens.js';

/** The identity of an authenticated user. Handlers receive all its fields except `expires`. */
export interface Authenticated extends Identity {
  /** The time at which the credential expires, in milliseconds since 1970. The user's streams end at that time. */
  readonly expires?: number | undefined;
}

type Verdict = Authenticated | undefined | null;

/**
 * Returns the end user who sent a request, or undefined to refuse the request. If the function throws, the client
 * retries the request, unless the error's `statusCode` is 401. While a stream is open, the function is called again
 * every 10 seconds.
 */
export type Authenticate = (request: IncomingMessage) => Verdict | Promise<Verdict>;

export interface Credentials {
  readonly tokens: Tokens;
  readonly authenticate: Authenticate | undefined;
}

/** Stands for a result that is no identity, and could not be passed on from another thread. */
export class InvalidIdentity extends TypeError {}

const WARNING_INTERVAL_MS = 60_000;

/** Finds the principal of a request. */
export class Authenticator {
  private warnedAt = -Infinity;

  constructor(
    public credentials: Credentials,
    private readonly origins: Origins,
    private readonly warn: (text: string) => void,
  ) {}

  /** @throws Refusal */
  async check(request: IncomingMessage): Promise<Principal> {
    return this.operatorOf(request) ?? this.userOf(request);
  }

  /** Returns undefined unless the request carries an operator's token. */
  operatorOf(request: IncomingMessage): Principal | undefined {
    const token = bearerOf(request);
    return token === undefined ? undefined : this.credentials.tokens.find(token);
  }

  /** Authenticates a request that carries no operator's token. @throws Refusal */
  async userOf(request: IncomingMessage): Promise<Principal> {
    const { authenticate } = this.credentials;
    const token = bearerOf(request);
    if (authenticate !== undefined) {
      if (token === undefined || request.headers.cookie !== undefined) this.origins.refuseForgery(request);
      const user = await this.ask(authenticate, request);
      if (user !== undefined && user !== null) return this.principalOf(user);
    }
    if (token !== undefined) throw unauthorised('the token is not known');
    throw unauthorised(
      `${authenticate ? 'log in, or ' : ''}send a token in the header "Authorization: Bearer TOKEN"`,
    );
  }

  private async ask(authenticate: Authenticate, request: IncomingMessage): Promise<Verdict> {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(new Error(`no answer within ${CALL_TIMEOUT_MS} ms`)), CALL_TIMEOUT_MS);
    });
    try {
      return await Promise.race([authenticate(request), late]);
    } catch (error) {
      if ((error as { statusCode?: unknown } | undefined)?.statusCode === 401)
        throw unauthorised(String((error as Error).message));
      throw this.failed(error instanceof InvalidIdentity ? 500 : 503, error);
    } finally {
      clearTimeout(timer);
    }
  }

  private principalOf(user: Authenticated): Principal {
    let auth: Identity, expires: number;
    try {
      ({ expires = Infinity, ...auth } = claimsOf(user) as Authenticated);
      checkIdentity(auth);
      if (typeof expires !== 'number')
        throw new TypeError('"expires" is a number of milliseconds since 1970');
    } catch (error) {
      throw this.failed(500, error);
    }
    if (!(expires > Date.now())) throw expired();
    return { access: 'user', auth, expires };
  }

  /** The cause is for the application's author. It may quote the request. */
  private failed(status: number, error: unknown): Refusal {
    if (performance.now() >= this.warnedAt + WARNING_INTERVAL_MS) {
      this.warnedAt = performance.now();
      this.warn(`COTERIE_W_HTTP_AUTHENTICATE: ${oneLine(String(error))}`);
    }
    return new Refusal(status, 'the credential cannot be checked');
  }
}

export function bearerOf({ headers }: IncomingMessage): string | undefined {
  return /^Bearer +(\S+)$/i.exec(headers.authorization ?? '')?.[1];
}

export function unauthorised(why: string): Refusal {
  return new Refusal(401, why, { 'www-authenticate': 'Bearer', connection: 'close' });
}

export function expired(): Refusal {
  return unauthorised('the credential has expired');
}
