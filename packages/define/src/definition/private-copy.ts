import { types } from 'node:util';
import { inProgramRealm, prototypeOf } from '../wire/prototype.js';

type Fields = Record<string, unknown>;

/**
 * Copies the plain data in a value for a schema library, which may change its argument in place. Unlike `copyOf`, it
 * accepts cycles and instances of classes, because a schema may remove them from a result. The instances are not copied.
 */
export function privateCopy(value: unknown): unknown {
  return typeof value === 'object' ? inProgramRealm(copied(value, new Map())) : value;
}

function copied(value: unknown, copies: Map<object, unknown>): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const known = copies.get(value);
  if (known !== undefined) return known;
  const prototype = prototypeOf(value);
  switch (prototype) {
    case Object.prototype:
    case null: {
      const copy: Fields = prototype === null ? Object.assign(Object.create(null), value) : { ...value };
      copies.set(value, copy);
      for (const key in copy) if (typeof copy[key] === 'object') copy[key] = copied(copy[key], copies);
      return copy;
    }
    case Array.prototype: {
      const copy = (value as unknown[]).slice();
      copies.set(value, copy);
      for (let at = 0; at < copy.length; at++)
        if (typeof copy[at] === 'object') copy[at] = copied(copy[at], copies);
      return copy;
    }
    case Map.prototype: {
      const copy = new Map<unknown, unknown>();
      copies.set(value, copy);
      for (const [key, item] of value as typeof copy) copy.set(copied(key, copies), copied(item, copies));
      return copy;
    }
    case Set.prototype: {
      const copy = new Set<unknown>();
      copies.set(value, copy);
      for (const item of value as typeof copy) copy.add(copied(item, copies));
      return copy;
    }
    case Date.prototype:
      return new Date((value as Date).getTime());
    default:
      // The `slice` of a Buffer would share its bytes.
      return types.isUint8Array(value) ? Uint8Array.prototype.slice.call(value) : value;
  }
}
