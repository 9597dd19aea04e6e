/*
 * The cursor of a page contains the position of its last row, which consists of the row's key and indexed values. An
 * end user may not be allowed to see these, so the cursor is encrypted. The initialisation vector is a MAC of the
 * content, as in SIV (RFC 5297). Equal positions therefore give equal cursors, without which each run of a live query
 * would have a new result.
 */
import { Prefix, type Keyspace } from '../storage/keyspace.js';
import { InvalidCallError } from '../wire/limit-error.js';
import type { Transaction } from './transaction.js';

// The bundle would load an import at its first use, in a handler, whose time limit could leave it half loaded.
const { createCipheriv, createHash, createHmac, timingSafeEqual } = process.getBuiltinModule('node:crypto');

/** The key under which an engine stores its {@link CursorKey}. The catalog itself would show it in diagnostics. */
export const CURSOR_KEY = `${Prefix.catalog}k`;

const AES_KEY_BYTES = 32;
const TAG_BYTES = 16;
const CHECKSUM_BYTES = 4;
/** The place of the index, and a checksum of its fields. */
const HEADER_BYTES = 1 + CHECKSUM_BYTES;
/** The content is padded to a multiple of this size, with a byte that UTF-8 lacks. */
const BLOCK_BYTES = 32;
const PADDING = 0xff;

export interface CursorKey {
  /** 64 random bytes in hexadecimal: the key for AES, and the key for the MAC. */
  readonly secret: string;
  /**
   * The time until which calls may pass the plain cursors that the engine has issued before it encrypted them. Stored
   * data of earlier releases may lack this field, or the whole key. Cursors are then plain until the next write.
   */
  readonly plainUntil?: number | undefined;
}

/** What a cursor belongs to. */
export interface Listing {
  /** Equal for the orders between which a cursor can move, in any version of the code. */
  readonly name: string;
  /** A cursor survives the renaming of an index's fields, or a change of its place in the definition. */
  readonly index?: { readonly fields: readonly string[]; readonly place: number } | undefined;
}

type Reader = Pick<Transaction, 'writes' | 'now'>;

export function readCursorKey(keyspace: Keyspace): CursorKey | undefined {
  const text = keyspace.get(CURSOR_KEY);
  return text === undefined ? undefined : (JSON.parse(text) as CursorKey);
}

export function cursorOf({ writes }: Reader, position: string, listing: Listing): string {
  const key = readCursorKey(writes);
  if (key?.plainUntil === undefined) return plainCursorOf(position, listing);
  const size = HEADER_BYTES + Buffer.byteLength(position);
  const content = Buffer.alloc(Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES, PADDING);
  content.set(headerOf(listing));
  content.write(position, HEADER_BYTES);
  const tag = tagOf(key, content, listing);
  return Buffer.concat([tag, crypt(key, tag, content)]).toString('base64url');
}

/** @throws InvalidCallError unless the cursor is from this listing */
export function positionOf({ writes, now }: Reader, cursor: unknown, listing: Listing): string {
  const key = readCursorKey(writes);
  const bytes = Buffer.from(typeof cursor === 'string' ? cursor : '', 'base64url');
  const decrypted = key && bytes.toString('base64url') === cursor ? decrypt(key, bytes, listing) : undefined;
  if (decrypted !== undefined) return decrypted;
  const position = bytes.toString('utf8', CHECKSUM_BYTES);
  if (plainCursorOf(position, listing) !== cursor)
    throw new InvalidCallError('the cursor is not from this listing');
  // Anybody can make a plain cursor, and so find a hidden value by a binary search. A call without `auth` is no
  // exception, because a web server passes on the cursors of its users.
  if (now >= (key?.plainUntil ?? Infinity))
    throw new InvalidCallError('the cursor has expired: begin again with the first page');
  return position;
}

function decrypt(key: CursorKey, bytes: Buffer, listing: Listing): string | undefined {
  if (bytes.length < TAG_BYTES + BLOCK_BYTES) return undefined;
  const tag = bytes.subarray(0, TAG_BYTES);
  const content = crypt(key, tag, bytes.subarray(TAG_BYTES));
  if (!timingSafeEqual(tag, tagOf(key, content, listing))) return undefined;
  // With the cursors of an index on a field that they may write, users could search the index on a hidden one.
  const header = headerOf(listing);
  if (header[0] !== content[0] && header.compare(content, 1, HEADER_BYTES, 1) !== 0) return undefined;
  const end = content.indexOf(PADDING, HEADER_BYTES);
  return content.toString('utf8', HEADER_BYTES, end < 0 ? undefined : end);
}

function headerOf({ index }: Listing): Buffer {
  return Buffer.concat([Buffer.of(index?.place ?? 0), checksumOf(JSON.stringify(index?.fields ?? []))]);
}

function tagOf({ secret }: CursorKey, content: Buffer, { name }: Listing): Buffer {
  const mac = createHmac('sha256', Buffer.from(secret, 'hex').subarray(AES_KEY_BYTES));
  return mac.update(`${name}\n`).update(content).digest().subarray(0, TAG_BYTES);
}

/** In counter mode, encrypting and decrypting are the same operation. */
function crypt({ secret }: CursorKey, tag: Buffer, bytes: Buffer): Buffer {
  return createCipheriv('aes-256-ctr', Buffer.from(secret, 'hex').subarray(0, AES_KEY_BYTES), tag).update(
    bytes,
  );
}

function plainCursorOf(position: string, { name }: Listing): string {
  return Buffer.concat([checksumOf(`${name} ${position}`), Buffer.from(position)]).toString('base64url');
}

function checksumOf(text: string): Buffer {
  return createHash('sha256').update(text).digest().subarray(0, CHECKSUM_BYTES);
}
