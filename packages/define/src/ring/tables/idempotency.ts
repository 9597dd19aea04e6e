import { failed, invalid } from '../../handlers/invocation.js';
import { decodeParts, encodePart, skipParts } from '../../storage/keys.js';
import { Prefix, firstWith, type Keyspace } from '../../storage/keyspace.js';
import { WriteSet } from '../../storage/write-set.js';
import { writeValue } from '../../wire/values.js';
import { failure, isSuccess, withoutIdentity, type KeyedCommand } from '../../wire/index.js';
import type { Batch } from './batch.js';
import { DIGEST_CHARS, digestOf, sortedDigestOf } from './call-digest.js';
import { addKeyRow, bytesOfOwner, keyName, keyRow, sortedName } from './key-rows.js';
import type { Transaction } from '../../handlers/transaction.js';

const RETENTION_MS = 24 * 3_600_000;
/** Expiry times are rounded up to these steps, so that keys expire together and share a record. */
const EXPIRY_STEP_MS = 60_000;
const SHORT_EXPIRY_STEP_MS = 1000;
/** A key that expires within this time, as those of `remote` do, soon frees its space. */
const BRIEF_MS = 5 * 60_000;

/** A transaction or a batch. */
type Place = Pick<Transaction, 'writes' | 'now'>;

interface KeyedCall {
  /** The name of the key's row. */
  readonly name: string;
  readonly expires: number | undefined;
  /** The digest of the call as it was sent. Old stored rows have only this digest, so it must not be sorted. */
  readonly digest: string;
  readonly sortedDigest: string | undefined;
}

/** Only the id of an identity counts, because a new token may have other claims. */
export function keyedCall({ key, expires, call: line }: KeyedCommand, user?: string): KeyedCall {
  const call = withoutIdentity(line);
  return { name: keyName(key, user), expires, digest: digestOf(call), sortedDigest: sortedDigestOf(call) };
}

/**
 * Returns the stored answer or a refusal if the call must not run, and otherwise undefined.
 * @param guarded receives a stored answer, and returns what the caller may have
 */
export function recall<T>(
  batch: Batch,
  call: KeyedCall,
  guarded: (answer: string) => T,
): T | string | undefined {
  const { writes, now } = batch;
  const { name, expires = Infinity, digest, sortedDigest = digest } = call;
  const known = keyRow(writes, name);
  if (known !== undefined)
    return known.startsWith(digest) || (keyRow(writes, sortedName(name)) ?? known).startsWith(sortedDigest)
      ? guarded(known.slice(DIGEST_CHARS))
      : invalid('the idempotency key was used for another command or other arguments');
  if (now >= expires)
    return failure({
      kind: 'INVALID',
      message: 'the idempotency key has expired',
      data: writeValue({ now }),
    });
  const usedBytes = bytesOfOwner(writes, name);
  if (usedBytes === 0 || usedBytes < batch.quota.userKeyBytes) return undefined;
  // As in `rememberError`, a delayed copy of a call with an expiry may still run.
  return failed(batch.quota.userKeysFull(), call.expires === undefined);
}

/**
 * Stores the answer under the key. With an expiry, a failure is stored too: a delayed copy of the call must
 * not succeed after its caller has got an error.
 */
export function remember(transaction: Transaction, call: KeyedCall, answer: string): string {
  if (!isSuccess(answer) && call.expires === undefined) return answer;
  transaction.hasBriefKey = isBrief(transaction, call);
  transaction.storesAnswer = true;
  store(transaction, call, answer);
  return answer;
}

/** Like {@link remember}, for a call whose transaction was aborted with this error. Returns the answer. */
export function rememberError(batch: Batch, call: KeyedCall, error: unknown): string {
  const answer = failed(error, true);
  if (call.expires === undefined) return answer;
  const { quota, now } = batch;
  const writes = new WriteSet(batch.writes);
  store({ writes, now }, call, answer);
  // Without its key a delayed copy may still run, so this answer does not promise that nothing changes.
  if (!quota.hasRoomForFailedCall(batch.writes, writes.keyGrowth, isBrief(batch, call)))
    return failed(quota.keysFull(), false);
  batch.writes.absorb(writes);
  return answer;
}

function isBrief({ now }: Place, { expires = Infinity }: KeyedCall): boolean {
  return expires <= now + BRIEF_MS;
}

function store(
  { writes, now }: Place,
  { name, expires, digest, sortedDigest }: KeyedCall,
  answer: string,
): void {
  const step = expires === undefined ? EXPIRY_STEP_MS : SHORT_EXPIRY_STEP_MS;
  const expiry = Math.ceil(Math.min(expires ?? Infinity, now + RETENTION_MS) / step) * step;
  addKeyRow(writes, name, digest + answer, expiry);
  if (sortedDigest !== undefined) addKeyRow(writes, sortedName(name), sortedDigest, expiry);
}

export function nextExpiry(keyspace: Keyspace): number {
  const first = firstWith(keyspace, Prefix.idempotencyExpiry);
  return first === undefined ? Infinity : (decodeParts(first[0].slice(1))[0] as number);
}

/**
 * Moves a key's expiry after a shift of the time. After a shift back, the key is kept for up to a whole
 * retention period: a copy of its call may name an expiry in the old time, and would not be refused.
 * @returns false if neither this key nor any that expires earlier has to move
 */
export function shiftExpiry({ writes, now }: Place, entry: string, byMs: number): boolean {
  const expiry = decodeParts(entry.slice(1))[0] as number;
  // The limit also covers the keys of commands that have run since the shift.
  const shifted = Math.min(expiry + Math.max(0, byMs), now + RETENTION_MS + EXPIRY_STEP_MS);
  if (shifted === expiry) return byMs > 0;
  writes.set(entry, undefined, '');
  writes.set(Prefix.idempotencyExpiry + encodePart(shifted) + entry.slice(skipParts(entry, 1, 1)), '', null);
  return true;
}
