import type { DatabaseValue } from '@coterie/sdk';
import { ConfdbClient } from '../client.js';

/** Reads all keys with these prefixes from the daemon's database, which keeps `stats.` in a separate map. */
export async function readKeys(
  runDir: string,
  prefixes: readonly string[],
): Promise<ReadonlyMap<string, DatabaseValue>> {
  const keys = new Map<string, DatabaseValue>();
  for (const statistics of [false, true]) {
    const wanted = prefixes.filter((prefix) => prefix.startsWith('stats.') === statistics);
    if (wanted.length === 0) continue;
    await using database = await ConfdbClient.connect({ runDir, map: statistics ? 'stats' : 'icmap' });
    for (const prefix of wanted) {
      for await (const { key, value } of database.iterate(prefix)) keys.set(key, value);
    }
  }
  return keys;
}
