/** JSON pointers: schemas and the lines of a file use them to name places in a value. */

export function escapePointer(key: string): string {
  return key.replace(/~/g, '~0').replace(/\//g, '~1');
}

export function unescapePointer(part: string): string {
  return part.replace(/~1/g, '/').replace(/~0/g, '~');
}

/**
 * Removes a value of the wrong kind, such as a section in the place of a setting, which would mislead the next
 * checks. If it is an item of a list, the whole list goes.
 */
export function leaveOut(from: object, pointer: string): void {
  const { holder, key, list } = find(from, pointer);
  if (Array.isArray(holder) && list !== undefined) delete list.holder[list.key];
  else delete holder[key];
}

/** Replaces the value at a place. */
export function replaceAt(into: object, pointer: string, value: unknown): void {
  const { holder, key } = find(into, pointer);
  holder[key] = value;
}

type Holder = Record<string, unknown>;
type Place = { holder: Holder; key: string; list?: Place };

/**
 * Finds the object that has the value, the key of the value there, and the same for that object, as far as they
 * exist.
 */
function find(root: object, pointer: string): Place {
  const [first = '', ...rest] = pointer.split('/').slice(1).map(unescapePointer);
  let place: Place = { holder: root as Holder, key: first };
  for (const key of rest) {
    const inner = place.holder[place.key];
    if (typeof inner !== 'object' || inner === null) break;
    place = { holder: inner as Holder, key, list: place };
  }
  return place;
}
