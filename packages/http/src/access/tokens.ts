import { hash } from 'node:crypto';
import { invalidArgument } from '@coterie/sdk/portable';
import type { Principal } from './principal.js';

/**
 * A bearer token. `only` restricts the token to the listed calls and events, such as `shop.order` or
 * `shop.events.settled`. `operator` is the name that call hooks receive. It defaults to `sha256:` followed by the first
 * 12 hexadecimal digits of the token's digest.
 */
export type Token =
  | string
  | { readonly token: string; readonly only: readonly string[]; readonly operator?: string };

/** An unrestricted bearer token, together with the name of the operator who uses it. */
export interface NamedToken {
  readonly token: string;
  readonly operator: string;
}

export type TokenEntry = Token | NamedToken;

export interface TokenLists {
  /** Tokens that may call commands and queries. */
  readonly full?: TokenEntry | readonly TokenEntry[] | undefined;
  /** Tokens that may only call queries and listen to events. */
  readonly read?: TokenEntry | readonly TokenEntry[] | undefined;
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
        const named = typeof entry === 'string' ? earlier?.operator : entry.operator;
        const operator = named ?? `sha256:${hash('sha256', textOf(entry)).slice(0, 12)}`;
        const limit = typeof entry !== 'string' && 'only' in entry && { only: new Set(entry.only) };
        this.principals.set(digestOf(textOf(entry)), { access, operator, ...limit });
      }
  }

  get all(): Principal[] {
    return [...this.principals.values()];
  }

  find(token: string): Principal | undefined {
    return this.principals.get(digestOf(token));
  }
}

function textOf(entry: TokenEntry): string {
  return typeof entry === 'string' ? entry : entry?.token;
}

/** Returns what is wrong with the entry, or undefined if it is valid. */
export function faultOf(entry: TokenEntry): string | undefined {
  if (!/^[!-~]{16,}$/.test(textOf(entry) ?? ''))
    return 'a token has at least 16 printable ASCII characters, and no blanks';
  if (typeof entry === 'string') return undefined;
  const { operator } = entry;
  if (operator !== undefined && !(typeof operator === 'string' && /^[!-~]{1,100}$/.test(operator)))
    return 'an operator has 1 to 100 printable ASCII characters, and no blanks';
  // A misspelt "only" must not give all rights.
  if (operator !== undefined && Object.keys(entry).length === 2) return undefined;
  const isName = (name: string): boolean => /^[a-z][a-z0-9-]+\.\S+$/.test(name);
  return 'only' in entry && Array.isArray(entry.only) && entry.only.every(isName)
    ? undefined
    : 'the names of a token are ENGINE.METHOD or ENGINE.events.EVENT';
}

function digestOf(token: string): string {
  return hash('sha256', token, 'base64');
}
