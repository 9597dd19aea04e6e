import { describeSchema } from './description.js';
import type { ArgumentSchema } from './spec.js';
import { wrappedBy, type Part } from './structure.js';

/** Returns the test for whether a schema admits no row with a field. It is false wherever that is uncertain. */
export function absentFields(schema: ArgumentSchema): (name: string) => boolean {
  // Describing a schema takes time, and most tables are never asked.
  let known: readonly Part['fields'][] | undefined;
  return (name) =>
    (known ??= sidesOf(describeSchema(schema).root)).every((fields) => fields?.has(name) === false);
}

/** Returns the fields of each side of an intersection, or else those of the schema itself. */
function sidesOf(part: Part): Part['fields'][] {
  const { all = [], fields, isOpen } = wrappedBy(part).at(-1)!;
  return all.length > 0 && fields === undefined && isOpen !== true
    ? all.flatMap(sidesOf)
    : [allFieldsOf(part)];
}

/** Like {@link absentFields}, for a nested field such as `cookie.end`. */
export function lacksPath(schema: ArgumentSchema, path: string): boolean {
  let fields = allFieldsOf(describeSchema(schema).root);
  if (fields?.has(path) === true) return false;
  for (const name of path.split('.')) {
    if (fields === undefined) return false;
    if (!fields.has(name)) return true;
    fields = allFieldsOf(fields.get(name)!);
  }
  return false;
}

function allFieldsOf(part: Part): Part['fields'] {
  const { fields, rest, isOpen } = wrappedBy(part).at(-1)!;
  return rest !== undefined || isOpen === true ? undefined : fields;
}
