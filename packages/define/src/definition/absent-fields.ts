import { describeSchema } from './description.js';
import type { ArgumentSchema } from './spec.js';
import { wrappedBy, type Part } from './structure.js';

/** Returns the test for whether a schema admits no row with a field. It is false wherever that is uncertain. */
export function absentFields(schema: ArgumentSchema): (name: string) => boolean {
  // Describing a schema takes time, and most tables are never asked.
  let known: Part['fields'] | false;
  return (name) => (known ??= allFieldsOf(schema) ?? false) !== false && !known.has(name);
}

function allFieldsOf(schema: ArgumentSchema): Part['fields'] {
  const { fields, rest, isOpen } = wrappedBy(describeSchema(schema).root).at(-1)!;
  return rest !== undefined || isOpen === true ? undefined : fields;
}
