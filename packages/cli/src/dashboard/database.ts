import { unlessHung } from '@coterie/cli-kit';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { isUnowned, MASK, showValue, typeName } from '@coterie/engine-confdb/internal';
import type { Listing } from '../../page/update.js';

/** Milliseconds in which everybody who asks gets the same answer. */
const FRESH = 1000;

/** Reads the whole database for the page, once for all who ask at the same time. */
export class DatabaseReader {
  private reading: Promise<Listing> | undefined;

  constructor(private readonly runDir: () => string) {}

  /** @throws CoterieError COTERIE_E_CLIENT_* */
  read(): Promise<Listing> {
    const runDir = this.runDir();
    this.reading ??= unlessHung(runDir, (signal) => readAll(runDir, signal)).finally(() => {
      setTimeout(() => (this.reading = undefined), FRESH).unref();
    });
    return this.reading;
  }
}

/** Returns the listing as the daemon would give it to a read-only user. */
export function masked({ at, keys }: Listing): Listing {
  const byKey = new Map(keys.map((row) => [row.key, row]));
  const mask = { type: typeName(MASK.type), value: showValue(MASK) };
  return { at, keys: keys.map((row) => (isUnowned(row.key, byKey) ? { ...row, ...mask } : row)) };
}

async function readAll(runDir: string, signal: AbortSignal): Promise<Listing> {
  const at = Date.now();
  const keys: Listing['keys'][number][] = [];
  for (const map of ['icmap', 'stats'] as const) {
    await using database = await ConfdbClient.connect({ runDir, map, stale: true, signal });
    for await (const { key, value } of database.iterate())
      keys.push({ key, type: typeName(value.type), value: showValue(value) });
  }
  return { at, keys };
}
