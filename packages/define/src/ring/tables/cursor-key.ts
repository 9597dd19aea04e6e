/* Queries run in other threads and processes, so they learn from the store which form of cursors to issue. */
import { CURSOR_KEY, readCursorKey, type CursorKey } from '../../handlers/cursors.js';
import type { Keyspace } from '../../storage/keyspace.js';
import type { Batch } from './batch.js';

/** How long callers may still pass the plain cursors that they have received. */
const PLAIN_CURSOR_MS = 24 * 3_600_000;

/** Whether cursors are still plain, because the data is new or comes from a release that did not encrypt them. */
export function isCursorKeyOutdated(keyspace: Keyspace): boolean {
  return readCursorKey(keyspace)?.plainUntil === undefined;
}

/** Turns encryption on. A stored secret is kept, so that the cursors that it has encrypted stay valid. */
export function updateCursorKey(batch: Batch): void {
  const { writes, runtime, catalog, now } = batch;
  if (!isCursorKeyOutdated(writes)) return;
  const newSecret = (): string => Array.from({ length: 4 }, () => runtime.environment.randomId()).join('');
  const { secret = newSecret() } = readCursorKey(writes) ?? {};
  // An engine that has no table yet has issued no cursor.
  store(batch, { secret, plainUntil: catalog.tables.length === 0 ? 0 : now + PLAIN_CURSOR_MS });
}

/** Follows a shift of the engine's time. */
export function shiftCursorKey(batch: Batch, byMs: number): void {
  const { secret, plainUntil = 0 } = readCursorKey(batch.writes)!;
  if (plainUntil !== 0) store(batch, { secret, plainUntil: plainUntil + byMs });
}

function store({ writes }: Batch, key: CursorKey): void {
  writes.put(CURSOR_KEY, JSON.stringify(key));
}
