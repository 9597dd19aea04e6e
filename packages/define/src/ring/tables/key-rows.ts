import { encodePart, skipParts } from '../../storage/keys.js';
import { Prefix, firstWith } from '../../storage/keyspace.js';
import type { WriteSet } from '../../storage/write-set.js';

/*
 * An idempotency key is stored as a row with a name, and an index entry with its expiry and that name. Rows of all kinds
 * expire through that index. The first character of a name
 * is its kind: `s` for a program's key, from `encodePart`, or one of the following.
 */
/** The key of an end user: `u`, the user's id, and the key. */
const OF_USER = 'u';
/** The digest of a key's call with its fields sorted: `c`, and the name of that key. It expires just before the key. */
const SORTED = 'c';
/** The total bytes of one user's rows: `b`, and the user's id. It is deleted with the user's last key. */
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
  // Old stores lack some deletions in this sum, so it starts afresh when no row is left.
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
