type Fields = Record<string, unknown>;

/** Keywords whose values are data, and those whose values are schemas by name. */
const DATA = ['const', 'default', 'enum', 'example', 'examples'];
const NAMED = ['$defs', 'definitions', 'dependentSchemas', 'patternProperties', 'properties'];

/** An author's JSON Schema as a part of an OpenAPI 3.1 document, at this pointer. */
export function embedded({ $schema: _, ...schema }: { $schema?: unknown }, pointer: string): object {
  return converted(schema, pointer) as object;
}

/** @param pointer where references to the root have to lead. Undefined: an `$id` is their base. */
function converted(schema: unknown, pointer: string | undefined): unknown {
  if (Array.isArray(schema)) return schema.map((each) => converted(each, pointer));
  if (typeof schema !== 'object' || schema === null) return schema;
  const base = '$id' in schema ? undefined : pointer;
  const fields = mapFields(schema, (value, key) => {
    if (key === '$ref' && base !== undefined) return String(value).replace(/^#(?=\/|$)/, () => base);
    if (NAMED.includes(key)) return mapFields(value as object, (each) => converted(each, base));
    return DATA.includes(key) ? value : converted(value, base);
  });
  if (!Array.isArray(fields['items'])) return fields;
  // A tuple of draft 7.
  const { items: prefixItems, additionalItems: items, ...others } = fields;
  return { ...others, prefixItems, ...(items !== undefined && { items }) };
}

function mapFields(value: object, map: (field: unknown, key: string) => unknown): Fields {
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, map(field, key)]));
}
