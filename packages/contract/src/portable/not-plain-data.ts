import { oneLine } from './escape.js';

const MAX_PATH_CHARS = 200;

/**
 * Returns the error message for a value that cannot be serialised. If you pass `whole`, the object that contains the
 * value, the message also names the field and suggests a remedy.
 */
export function notPlainData(value: object | symbol, whole?: unknown): string {
  // Leading positions are mostly those of a call's envelope, which its author does not know.
  const path = pathTo(value, whole, new Set())?.replace(/^(\[\d+\])*\.?/, '');
  const field = path ? `, in the field ${oneLine(path.slice(0, MAX_PATH_CHARS))}` : '';
  if (value instanceof Promise) return `a promise is not plain data${field}: is an "await" missing?`;
  const isConvertible = whole !== undefined && typeof value === 'object';
  const remedy = isConvertible
    ? ': convert it to a string, a number or a plain object'
    : field && ': leave it out';
  return `${kindOf(value)} is not plain data${field}${remedy}`;
}

/** Libraries that assign an object to `prototype`, as those for decimals do, have their name only in the tag. */
function kindOf(value: object | symbol): string {
  if (typeof value !== 'object') return `a ${typeof value}`;
  const names: unknown[] = [value.constructor?.name, Reflect.get(value, Symbol.toStringTag)];
  const name = names.find(
    (each): each is string => typeof each === 'string' && !['', 'Object'].includes(each),
  );
  return name === undefined ? 'an object whose __proto__ was set' : `an instance of ${name}`;
}

function pathTo(wanted: unknown, from: unknown, seen: Set<object>): string | undefined {
  if (from === wanted) return '';
  if (typeof from !== 'object' || from === null || ArrayBuffer.isView(from) || seen.has(from))
    return undefined;
  seen.add(from);
  const isList = Array.isArray(from) || from instanceof Set;
  const parts: Iterable<[unknown, unknown]> =
    from instanceof Map ? from : Object.entries(from instanceof Set ? [...from] : from);
  for (const [key, part] of parts) {
    const rest = pathTo(wanted, part, seen);
    if (rest === undefined) continue;
    const name = typeof key === 'string' || typeof key === 'number' ? key : '*';
    return (isList ? `[${name}]` : `.${name}`) + rest;
  }
  return undefined;
}
