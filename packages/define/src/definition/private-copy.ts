import { types } from 'node:util';
import { inProgramRealm, prototypeOf } from '../wire/prototype.js';

/**
 * Copies the plain data in a value for a schema library, which may change its argument in place. Unlike `copyOf`, it
 * accepts cycles and instances of classes, because a schema may remove them from a result. The instances are not copied.
 */
export function privateCopy(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const copies = new Map<object, object>();
  const copyOf = (part: unknown): unknown => {
    if (typeof part !== 'object' || part === null) return part;
    const copy = copies.get(part) ?? shallowCopy(part);
    if (copy !== part) copies.set(part, copy);
    return copy;
  };
  const whole = copyOf(value);
  // The loop also visits the copies that it adds, so the depth of a value cannot overflow the stack.
  for (const [part, copy] of copies) {
    if (Array.isArray(copy)) {
      for (let at = 0; at < copy.length; at++) if (typeof copy[at] === 'object') copy[at] = copyOf(copy[at]);
    } else if (copy instanceof Map) {
      for (const [key, item] of part as typeof copy) copy.set(copyOf(key), copyOf(item));
    } else if (copy instanceof Set) {
      for (const item of part as typeof copy) copy.add(copyOf(item));
    } else if (!ArrayBuffer.isView(copy)) {
      const fields = copy as Record<string, unknown>;
      for (const key in fields) if (typeof fields[key] === 'object') fields[key] = copyOf(fields[key]);
    }
  }
  return inProgramRealm(whole);
}

/** The copy of a Map or a Set is still empty. */
function shallowCopy(part: object): object {
  switch (prototypeOf(part)) {
    case Object.prototype:
      return { ...part };
    case null:
      return Object.assign(Object.create(null), part) as object;
    case Array.prototype:
      return (part as unknown[]).slice();
    case Map.prototype:
      return new Map();
    case Set.prototype:
      return new Set();
    case Date.prototype:
      return new Date((part as Date).getTime());
    default:
      // The `slice` of a Buffer would share its bytes.
      return types.isUint8Array(part) ? Uint8Array.prototype.slice.call(part) : part;
  }
}
