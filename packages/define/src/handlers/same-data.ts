import { isDeepStrictEqual } from 'node:util';

/** A deeper value may be cyclic. */
const MAX_DEPTH = 20;

/** Like `isDeepStrictEqual`, and several times faster for ordinary rows. It may ignore what no row stores, such as symbols. */
export function isSameData(a: unknown, b: unknown): boolean {
  return isSurelySame(a, b, 0) || isDeepStrictEqual(a, b);
}

function isSurelySame(a: unknown, b: unknown, depth: number): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return Object.is(a, b);
  const prototype = Reflect.getPrototypeOf(a);
  if (depth > MAX_DEPTH || prototype !== Reflect.getPrototypeOf(b)) return false;
  if (prototype === Date.prototype) return (a as Date).getTime() === (b as Date).getTime();
  if (Array.isArray(a) && Array.isArray(b)) {
    for (let at = 0; at < a.length; at++)
      if (a[at] === undefined || !isSurelySame(a[at], b[at], depth + 1)) return false;
    return a.length === b.length;
  }
  if (prototype !== Object.prototype) return false;
  const [keys, others] = [Object.keys(a), Object.keys(b)];
  const [values, otherValues] = [Object.values(a), Object.values(b)];
  for (let at = 0; at < keys.length; at++)
    if (keys[at] !== others[at] || !isSurelySame(values[at], otherValues[at], depth + 1)) return false;
  return keys.length === others.length;
}
