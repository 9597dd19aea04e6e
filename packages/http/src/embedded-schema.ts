type Fields = Record<string, unknown>;

/** Keywords whose values are data, and those whose values are schemas by name. */
const DATA = ['const', 'default', 'enum', 'example', 'examples'];
const NAMED = ['$defs', 'definitions', 'dependentSchemas', 'patternProperties', 'properties'];
const TUPLE_KEYWORDS = new Map([
  ['items', 'prefixItems'],
  ['additionalItems', 'items'],
]);

/**
 * An author's JSON Schema as a part of an OpenAPI 3.1 document, at this pointer. Several methods may share a schema,
 * and a document must not repeat an `$id`. So references by id become pointers.
 */
export function embedded({ $schema: _, ...schema }: { $schema?: unknown }, pointer: string): object {
  const ids = new Map<string, string>();
  // The first pass only collects the ids, because a reference may precede its target.
  converted(schema, pointer, pointer, ids);
  return converted(schema, pointer, pointer, ids) as object;
}

/** @param root the pointer of the nearest schema with an `$id`, to which `#` refers */
function converted(schema: unknown, pointer: string, root: string, ids: Map<string, string>): unknown {
  if (Array.isArray(schema)) return schema.map((each, at) => converted(each, `${pointer}/${at}`, root, ids));
  if (typeof schema !== 'object' || schema === null) return schema;
  const { $id, ...own } = schema as Fields;
  if (typeof $id === 'string') ids.set($id.replace(/#$/, ''), pointer);
  const base = typeof $id === 'string' && !$id.startsWith('#') ? pointer : root;
  const isTuple = Array.isArray(own['items']);
  const fields = mapFields(own, (value, key) => {
    const at = `${pointer}/${(isTuple && TUPLE_KEYWORDS.get(key)) || stepOf(key)}`;
    if (key === '$ref') return resolved(String(value), base, ids);
    if (NAMED.includes(key))
      return mapFields(value as object, (each, name) => converted(each, `${at}/${stepOf(name)}`, base, ids));
    return DATA.includes(key) ? value : converted(value, at, base, ids);
  });
  if (!Array.isArray(fields['items'])) return fields;
  // A tuple of draft 7.
  const { items: prefixItems, additionalItems: items, ...others } = fields;
  return { ...others, prefixItems, ...(items !== undefined && { items }) };
}

function resolved(reference: string, root: string, ids: ReadonlyMap<string, string>): string {
  const [, id = '', path] = /^([^#]*)(?:#(\/.*)?)?$/.exec(reference) ?? [undefined, reference];
  const target =
    id === '' ? root : (ids.get(id) ?? [...ids].find(([known]) => known.endsWith(`/${id}`))?.[1]);
  return target === undefined ? reference : target + (path ?? '');
}

function stepOf(key: string): string {
  return encodeURIComponent(key.replaceAll('~', '~0').replaceAll('/', '~1')).replaceAll('%24', '$');
}

function mapFields(value: object, map: (field: unknown, key: string) => unknown): Fields {
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, map(field, key)]));
}
