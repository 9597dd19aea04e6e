import type { DatabaseValue } from '@coterie/sdk';

/** The prefixes of the keys that a snapshot needs, besides the statistics. */
export const SETTINGS = ['totem.', 'nodelist.', 'quorum.device.', 'runtime.', 'resources.process.'];

/** The last millisecond that a Date can have. */
export const LATEST = 8.64e15;

/** Keys and values from the daemon's database. */
export type Keys = ReadonlyMap<string, DatabaseValue>;

export function words(list: string | undefined): string[] {
  return (list ?? '').split(' ').filter(Boolean);
}

/** Lists the different parts of the keys between `prefix` and the next dot, in the order of the database. */
export function positions(keys: Keys, prefix: string): string[] {
  const found = new Set<string>();
  for (const key of keys.keys()) {
    if (key.startsWith(prefix)) found.add(key.slice(prefix.length).split('.', 1)[0] ?? '');
  }
  return [...found];
}

export function text(keys: Keys, key: string): string | undefined {
  const found = keys.get(key);
  return found?.type === 11 ? found.value : undefined;
}

/** A time that the database has in milliseconds since the Unix epoch. */
export function time(keys: Keys, key: string): string | undefined {
  const at = number(keys.get(key));
  return at === undefined || at > LATEST ? undefined : new Date(at).toISOString();
}

export function number(value: DatabaseValue | undefined): number | undefined {
  return typeof value?.value === 'number' || typeof value?.value === 'bigint'
    ? Number(value.value)
    : undefined;
}
