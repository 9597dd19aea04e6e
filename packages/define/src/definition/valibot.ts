/** The public fields by which a schema of Valibot shows its parts. Valibot has no JSON Schema that would show them. */
interface ValibotSchema {
  readonly '~standard': {
    readonly vendor: string;
    validate(value: unknown): { readonly issues?: readonly { readonly message: string }[] };
  };
  readonly entries?: Readonly<Record<string, ValibotSchema>>;
  readonly item?: ValibotSchema;
  readonly value?: ValibotSchema;
  readonly wrapped?: ValibotSchema;
  readonly options?: readonly ValibotSchema[];
  readonly pipe?: readonly { readonly kind: string; readonly type: string }[];
}

/**
 * Returns the schema at a path, followed by the schemas that it wraps, as `optional` does. Returns none for another
 * library, or if the path leads through anything but objects, records and arrays.
 */
export function valibotLayers(schema: object, path: readonly string[]): ValibotSchema[] {
  const root = schema as ValibotSchema;
  let layers = root['~standard'].vendor === 'valibot' ? layersOf(root) : [];
  for (const key of path) {
    const { entries, item, value } = layers.at(-1) ?? {};
    layers = layersOf(entries?.[key] ?? item ?? value);
  }
  return layers;
}

function layersOf(schema: ValibotSchema | undefined): ValibotSchema[] {
  return schema === undefined ? [] : [schema, ...layersOf(schema.wrapped)];
}
