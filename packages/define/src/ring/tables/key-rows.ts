import { encodePart, skipParts } from '../../storage/keys.js';
import { Prefix, firstWith } from '../../storage/keyspace.js';
import type { WriteSet } from '../../storage/write-set.js';

/*
 * The rows of idempotency keys. Each has a name, and an entry in the order of expiry, by which any release deletes it.
 * A program's key is named by its encoding, which begins with `s`. Other names begin with these:
 */
/** An end user's key. The user's id and the key follow. */
const OF_USER = 'u';
/** A row with the digest of the sorted call. The name of its key follows, and it expires just before that key. */
const SORTED = 'c';
/** A row with the bytes of one user's rows. The user's id follows, and it is deleted with the last of those rows. */
const USED = 'b';

export function keyName(key: string, user: string | undefined): string {
  return (user === undefined ? '' : OF_USER + encodePart(user)) + encodePart(key);
}

export function sortedName(name: string): string {
  return SORTED + name;
}

export function keyRow(writes: WriteSet, name: string): string | undefined {
  return writes.get(Prefix.idempotency + name);
}

export function addKeyRow(writes: WriteSet, name: string, value: string, expiry: number): void {
  counted(writes, name, () => {
    writes.set(Prefix.idempotency + name, value, null);
    writes.set(Prefix.idempotencyExpiry + encodePart(expiry) + name, '', null);
  });
}

export function expireFirst(writes: WriteSet): void {
  const [entry] = firstWith(writes, Prefix.idempotencyExpiry)!;
  const name = entry.slice(skipParts(entry, 1, 1));
  counted(writes, name, () => {
    writes.set(entry, undefined, '');
    writes.set(Prefix.idempotency + name, undefined);
  });
}

/** The bytes of all keys of the user who owns this key, or 0 for a program's key. */
export function bytesOfOwner(writes: WriteSet, name: string): number {
  const owner = ownerOf(name);
  // An earlier release deletes rows without counting, so the sum starts afresh when none is left.
  return owner !== undefined && hasKeys(writes, owner) ? Number(keyRow(writes, USED + owner) ?? 0) : 0;
}

function counted(writes: WriteSet, name: string, change: () => void): void {
  const owner = ownerOf(name);
  if (owner === undefined) return change();
  const others = bytesOfOwner(writes, name) - writes.keyGrowth;
  change();
  const bytes = Math.max(0, others + writes.keyGrowth);
  writes.set(Prefix.idempotency + USED + owner, hasKeys(writes, owner) ? `${bytes}` : undefined);
}

function hasKeys(writes: WriteSet, owner: string): boolean {
  return firstWith(writes, Prefix.idempotency + OF_USER + owner) !== undefined;
}

function ownerOf(name: string): string | undefined {
  const at = name[0] === SORTED ? 1 : 0;
  return name[at] === OF_USER ? name.slice(at + 1, skipParts(name, at + 1, 1)) : undefined;
}
