import { isUint8Array } from 'node:util/types';

type Path = readonly string[];
type Fields = Record<string, unknown>;

/**
 * Returns the path of a field that a schema has dropped without reading it, as schemas do with unknown
 * fields. A field that the schema has read and left out was transformed on purpose.
 */
export function droppedField(
  input: unknown,
  output: unknown,
  check: (value: unknown) => unknown,
): string | undefined {
  const unread = new Set<Path>();
  const spied = spyOnMissing(input, output, [], unread);
  if (unread.size === 0) return undefined;
  check(spied);
  const [path] = unread;
  return path?.map((key) => `/${key}`).join('');
}

/** Returns `input`, or a copy in which the fields that `output` lacks are getters that record each read. */
function spyOnMissing(input: unknown, output: unknown, path: Path, unread: Set<Path>): unknown {
  if (input === output || typeof input !== 'object' || input === null) return input;
  if (input instanceof Map)
    return new Map(
      Array.from(input, ([key, item]) => [
        key,
        spyOnMissing(
          item,
          output instanceof Map ? output.get(key) : undefined,
          [...path, String(key)],
          unread,
        ),
      ]),
    );
  if (input instanceof Set)
    return new Set(
      spyOnMissing([...input], output instanceof Set ? [...output] : undefined, path, unread) as unknown[],
    );
  if (input instanceof Date || isUint8Array(input) || typeof output !== 'object' || output === null)
    return input;
  if (Array.isArray(input))
    return input.map((item, at) => spyOnMissing(item, (output as Fields)[at], [...path, `${at}`], unread));
  const copy: Fields = {};
  for (const [key, value] of Object.entries(input as Fields)) {
    const inner = [...path, key];
    if (value === undefined || Object.hasOwn(output, key))
      copy[key] = spyOnMissing(value, (output as Fields)[key], inner, unread);
    else {
      unread.add(inner);
      Object.defineProperty(copy, key, {
        enumerable: true,
        configurable: true,
        get: () => (unread.delete(inner), value),
      });
    }
  }
  return copy;
}
