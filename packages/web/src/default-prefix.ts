/* The prefix of a rate limiter that has been given none. It has to be the same on every replica. */
import { createHash } from 'node:crypto';
import { invalidArgument } from '@coterie/sdk/portable';
import type { Node } from './client.js';
import { numberOf } from './options.js';

/** Each stored count contains the prefix, so a long one would waste the budget. */
const DIGEST_CHARS = 8;

/** The function from which this process has derived each prefix, separately for each member and each daemon. */
const ofMembers = new WeakMap<Node, Map<string, unknown>>();
const ofDaemons = new Map<string, unknown>();

/** A function is identified by its source code. */
export function defaultPrefixOf(windowMs: number, limit: unknown): string {
  if (typeof limit !== 'function') return `${windowMs}-${numberOf(limit)}`;
  return `${windowMs}-${createHash('sha256').update(String(limit)).digest('base64url').slice(0, DIGEST_CHARS)}`;
}

/**
 * Records that a limiter uses the prefix of this function. Returns an error if another function has the same prefix,
 * because the functions that one factory creates have the same source code, but can return different limits.
 */
export function claimPrefix(node: Node, prefix: string, limit: unknown): Error | undefined {
  if (typeof limit !== 'function') return undefined;
  const isMember = 'then' in node || node.open !== undefined;
  const claims = isMember ? (ofMembers.get(node) ?? new Map<string, unknown>()) : ofDaemons;
  if (isMember) ofMembers.set(node, claims);
  const key = isMember ? prefix : `${prefix} ${node.path ?? node.runDir ?? ''}`;
  if (!claims.has(key)) claims.set(key, limit);
  if (claims.get(key) === limit) return undefined;
  return invalidArgument(
    'two limiters have the same windowMs, and functions with the same source code as their limit, so they would share their counts. ' +
      "Give each store a prefix, as in new RateLimitStore(member, { prefix: 'login' })",
  );
}
