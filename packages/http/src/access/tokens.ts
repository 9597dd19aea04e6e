import { hash } from 'node:crypto';
import { invalidArgument } from '@coterie/sdk/portable';
import type { Principal } from './principal.js';

/** A bearer token, optionally restricted to the names in `only`, such as `shop.order` or `shop.events.settled`. */
export type Token = string | { readonly token: string; readonly only: readonly string[] };

export interface TokenLists {
  /** Tokens that may call commands and queries. */
  readonly full?: Token | readonly Token[] | undefined;
  /** Tokens that may only call queries and listen to events. */
  readonly read?: Token | readonly Token[] | undefined;
}

/** The bearer tokens of operators. Only their digests are compared, so the time of a lookup says nothing about them. */
export class Tokens {
  private readonly principals = new Map<string, Principal>();

  /** @throws TypeError for a token that is invalid, or is listed with different rights */
  constructor(lists: TokenLists) {
    for (const access of ['full', 'read'] as const)
      for (const entry of [lists[access] ?? []].flat()) {
        const fault = faultOf(entry);
        if (fault !== undefined) throw invalidArgument(fault);
        const earlier = this.find(textOf(entry));
        if (earlier !== undefined && earlier.access !== access)
          throw invalidArgument('a token is both read-only and full');
        if (earlier !== undefined && (earlier.only !== undefined || typeof entry !== 'string'))
          throw invalidArgument('a token with names is listed twice');
        const limit = typeof entry !== 'string' && { only: new Set(entry.only) };
        this.principals.set(digestOf(textOf(entry)), { access, ...limit });
      }
  }

  get size(): number {
    return this.principals.size;
  }

  find(token: string): Principal | undefined {
    return this.principals.get(digestOf(token));
  }
}

function textOf(entry: Token): string {
  return typeof entry === 'string' ? entry : entry?.token;
}

/** Returns what is wrong with the entry, or undefined if it is valid. */
export function faultOf(entry: Token): string | undefined {
  if (!/^[!-~]{16,}$/.test(textOf(entry) ?? ''))
    return 'a token has at least 16 printable ASCII characters, and no blanks';
  if (typeof entry === 'string') return undefined;
  const isName = (name: string): boolean => /^[a-z][a-z0-9-]+\.\S+$/.test(name);
  return Array.isArray(entry.only) && entry.only.every(isName)
    ? undefined
    : 'the names of a token are ENGINE.METHOD or ENGINE.events.EVENT';
}

function digestOf(token: string): string {
  return hash('sha256', token, 'base64');
}
