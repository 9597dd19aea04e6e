import { hash } from 'node:crypto';
import { Refusal } from './problem.js';

export type Access = 'full' | 'read';

export interface TokenLists {
  /** They may call commands and queries. */
  readonly full?: string | readonly string[] | undefined;
  /** They may only call queries and listen. */
  readonly read?: string | readonly string[] | undefined;
}

/** Bearer tokens. Only their digests are compared, so the time of a lookup says nothing about them. */
export class Tokens {
  private readonly access = new Map<string, Access>();

  /** @throws TypeError without a token, or for one that is easy to guess or cannot be sent */
  constructor(lists: TokenLists) {
    for (const access of ['full', 'read'] as const)
      for (const token of [lists[access] ?? []].flat()) {
        if (!/^[!-~]{16,}$/.test(token))
          throw new TypeError('a token has at least 16 printable ASCII characters, and no blanks');
        if (access === 'read' && this.access.get(digestOf(token)) === 'full')
          throw new TypeError('a token is both read-only and full');
        this.access.set(digestOf(token), access);
      }
    if (this.access.size === 0) throw new TypeError('serving HTTP needs a bearer token');
  }

  /** @throws Refusal */
  check(authorization: string | undefined): Access {
    const [, token] = /^Bearer +(\S+)$/i.exec(authorization ?? '') ?? [];
    const access = token === undefined ? undefined : this.access.get(digestOf(token));
    if (access !== undefined) return access;
    const why =
      token === undefined
        ? 'send a token in the header "Authorization: Bearer TOKEN"'
        : 'the token is not known';
    throw new Refusal(401, why, { 'www-authenticate': 'Bearer', connection: 'close' });
  }
}

function digestOf(token: string): string {
  return hash('sha256', token, 'base64');
}
