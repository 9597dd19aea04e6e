import type { IncomingMessage } from 'node:http';
import { isDeepStrictEqual } from 'node:util';
import { REAUTHENTICATE_MS } from '../limits.js';
import { expired, unauthorised, type Authenticator } from './authenticator.js';
import type { Principal } from './principal.js';

const MAX_TIMER_MS = 2 ** 31 - 1;

/** Follows the credentials of open streams, so that none outlasts its credential. */
export class Grants {
  private readonly checks = new Set<() => Promise<void>>();

  constructor(private readonly authenticator: Authenticator) {}

  /**
   * Calls `revoked` later if the request no longer has this principal. Returns the function that stops following it.
   */
  hold(request: IncomingMessage, principal: Principal, revoked: (reason: unknown) => void): () => void {
    const isUser = principal.access === 'user';
    let expiry: NodeJS.Timeout | undefined;
    const release = (): void => {
      this.checks.delete(check);
      clearTimeout(expiry);
      clearInterval(interval);
    };
    const revoke = (reason: unknown): void => {
      if (!this.checks.has(check)) return;
      release();
      revoked(reason);
    };
    const expireAt = ({ expires = Infinity }: Principal): void => {
      clearTimeout(expiry);
      if (expires === Infinity || !this.checks.has(check)) return;
      expiry = setTimeout(() => revoke(expired()), Math.min(expires - Date.now(), MAX_TIMER_MS)).unref();
    };
    const check = (): Promise<void> =>
      this.authenticator
        .check(request)
        .then((now) => (isSame(now, principal) ? expireAt(now) : revoke(changed())), revoke);
    const interval = isUser ? setInterval(() => void check(), REAUTHENTICATE_MS).unref() : undefined;
    this.checks.add(check);
    expireAt(principal);
    // Tokens change only with `recheck`, which may have run since the request was authenticated.
    if (!isUser) void check();
    return release;
  }

  async recheck(): Promise<void> {
    await Promise.all(Array.from(this.checks, (check) => check()));
  }
}

export function isSame(a: Principal, b: Principal): boolean {
  return a.access === b.access && isDeepStrictEqual(a.only, b.only) && isDeepStrictEqual(a.auth, b.auth);
}

export function changed(): Error {
  return unauthorised('the identity or its rights have changed');
}
