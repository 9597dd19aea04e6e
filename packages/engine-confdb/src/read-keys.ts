import { CsError, empty, type DatabaseValue } from '@coterie/sdk';
import { Connections, checkDaemonOptions, unless, type Channel } from '@coterie/sdk/client';
import { wrongArgument } from '@coterie/sdk/portable';
import { Handle, Item, Key, MapRequest } from './client-wire.js';
import { getValue, openMap } from './map-channel.js';

/** The requests of one round trip. `ConfdbClient.iterate` takes two round trips for each key. */
const BATCH = 16;
const PIPELINED = { pipelined: true };

/**
 * Reads all keys that start with one of the given prefixes from the daemon's database. Prefixes that start with
 * `stats.` are read from the separate statistics map.
 */
export async function readKeys(
  runDir: string,
  prefixes: readonly string[],
): Promise<ReadonlyMap<string, DatabaseValue>> {
  checkDaemonOptions({ runDir });
  if (!Array.isArray(prefixes as unknown)) throw wrongArgument('prefixes', 'an array of strings', prefixes);
  const keys = new Map<string, DatabaseValue>();
  for (const statistics of [false, true]) {
    const wanted = prefixes.filter((prefix) => prefix.startsWith('stats.') === statistics);
    if (wanted.length === 0) continue;
    const connections = new Connections({ runDir });
    try {
      const channel = await openMap(connections, statistics ? 'stats' : 'icmap');
      for (const prefix of wanted) await readInto(keys, channel, prefix);
    } finally {
      await connections.close();
    }
  }
  return keys;
}

async function readInto(keys: Map<string, DatabaseValue>, channel: Channel, prefix: string): Promise<void> {
  const connection = await channel.connected();
  const iterator = await connection.call(MapRequest.iterate, Key, { key: prefix }, Handle);
  const next = async (): Promise<{ key: string; value: DatabaseValue | undefined } | undefined> => {
    const answer = connection.call(MapRequest.next, Handle, iterator, Item, PIPELINED);
    const item = await unless(undefined, [CsError.NO_SECTIONS], answer);
    return item && { key: item.key, value: await getValue(channel, item.key, PIPELINED) };
  };
  for (;;) {
    const entries = await Promise.all(Array.from({ length: BATCH }, next));
    for (const entry of entries) if (entry?.value) keys.set(entry.key, entry.value);
    if (entries.includes(undefined)) break;
  }
  await connection.call(MapRequest.endIteration, Handle, iterator, empty);
}
