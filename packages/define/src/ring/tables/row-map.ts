import { attempt } from '@coterie/contract';
import { decodeKey, encodeKey } from '../../storage/keys.js';

/**
 * Returns rows as a `Map` that finds a tuple or a Date by its value, as a table does. It is no subclass, because tests
 * compare it with ordinary maps.
 * @param rows pairs of an encoded key and a row
 */
export function rowMap(rows: readonly (readonly [string, unknown])[]): Map<unknown, unknown> {
  const keys = new Map(rows.map(([encoded]) => [encoded, decodeKey(encoded)]));
  const map = new Map(rows.map(([encoded, row]) => [keys.get(encoded), row]));
  const ownKey = (key: unknown): unknown => keys.get(attempt(() => encodeKey(key)) ?? '') ?? key;
  for (const name of ['get', 'has', 'set', 'delete'] as const) {
    const method = map[name].bind(map);
    Object.defineProperty(map, name, { value: (key: unknown, row: unknown) => method(ownKey(key), row) });
  }
  return map;
}
