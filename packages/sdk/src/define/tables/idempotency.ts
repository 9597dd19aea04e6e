import { createHash } from 'node:crypto';
import { attempt } from '../../attempt.js';
import { invalid } from '../invocation.js';
import { decodeParts, encodePart, skipParts } from '../storage/keys.js';
import { Prefix, firstWith, type Keyspace } from '../storage/keyspace.js';
import type { WriteSet } from '../storage/write-set.js';
import { KEYED, VALUE, isIdempotencyKey } from '../wire.js';
import type { Transaction } from './transaction.js';

const RETENTION_MS = 24 * 3_600_000;
/** Keys expire together, so that not each costs a record. */
const EXPIRY_STEP_MS = 60_000;
const DIGEST_CHARS = 22;

/** Runs a call, unless one with its idempotency key has succeeded: then that answer counts. `run` gets the line without the key. */
export function once({ writes, now }: Transaction, keyed: string, run: (line: string) => string): string {
  if (keyed[0] !== KEYED) return run(keyed);
  const tab = keyed.indexOf('\t');
  const given = attempt((): unknown => JSON.parse(keyed.slice(1, tab)));
  if (!isIdempotencyKey(given)) return invalid('the idempotency key cannot be read');
  const [key, line] = [encodePart(given), keyed.slice(tab + 1)];
  const digest = createHash('sha256').update(line).digest('base64').slice(0, DIGEST_CHARS);
  const known = writes.get(Prefix.idempotency + key);
  if (known !== undefined)
    return known.startsWith(digest)
      ? known.slice(DIGEST_CHARS)
      : invalid('the idempotency key was used for another command or other arguments');
  const answer = run(line);
  if (answer[0] !== VALUE) return answer;
  const expiry = Math.ceil((now + RETENTION_MS) / EXPIRY_STEP_MS) * EXPIRY_STEP_MS;
  writes.set(Prefix.idempotency + key, digest + answer, null);
  writes.set(Prefix.idempotencyExpiry + encodePart(expiry) + key, '', null);
  return answer;
}

export function nextExpiry(keyspace: Keyspace): number {
  const first = firstWith(keyspace, Prefix.idempotencyExpiry);
  return first === undefined ? Infinity : (decodeParts(first[0].slice(1))[0] as number);
}

export function expireFirst(writes: WriteSet): void {
  const [entry] = firstWith(writes, Prefix.idempotencyExpiry)!;
  writes.set(entry, undefined, '');
  writes.set(Prefix.idempotency + entry.slice(skipParts(entry, 1, 1)), undefined);
}
