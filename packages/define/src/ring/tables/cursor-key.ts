/* Queries run in other threads and processes, so they learn from the store which form of cursors to issue. */
import { CURSOR_KEY, readCursorKey, type CursorKey } from '../../handlers/cursors.js';
import type { Keyspace } from '../../storage/keyspace.js';
import type { Peers } from '../peers.js';
import type { Batch } from './batch.js';

/** How long end users may still pass the plain cursors that they have received. */
const PLAIN_CURSOR_MS = 24 * 3_600_000;

/** Whether cursors are encrypted although a member cannot read them, or are plain although all members can. */
export function isCursorKeyOutdated(keyspace: Keyspace, { codes }: Peers): boolean {
  const allRead = codes.every(({ readsEncryptedCursors }) => readsEncryptedCursors === true);
  return allRead !== (readCursorKey(keyspace)?.plainUntil !== undefined);
}

/** Turns encryption on or off. The secret never changes, so that a cursor stays valid. */
export function updateCursorKey(batch: Batch, peers: Peers): void {
  const { writes, runtime, catalog, now } = batch;
  if (!isCursorKeyOutdated(writes, peers)) return;
  const newSecret = (): string => Array.from({ length: 4 }, () => runtime.environment.randomId()).join('');
  const { secret = newSecret(), plainUntil } = readCursorKey(writes) ?? {};
  if (plainUntil !== undefined) store(batch, { secret });
  // An engine that has no table yet has issued no cursor.
  else store(batch, { secret, plainUntil: catalog.tables.length === 0 ? 0 : now + PLAIN_CURSOR_MS });
}

/** Follows a shift of the engine's time. */
export function shiftCursorKey(batch: Batch, byMs: number): void {
  const { secret, plainUntil = 0 } = readCursorKey(batch.writes)!;
  if (plainUntil !== 0) store(batch, { secret, plainUntil: plainUntil + byMs });
}

function store({ writes }: Batch, key: CursorKey): void {
  writes.put(CURSOR_KEY, JSON.stringify(key));
}
