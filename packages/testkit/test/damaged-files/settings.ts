import type { SectionSchema } from '@coterie/config';

/** A setting that corosync.conf may have. */
export interface KnownSetting {
  /** The sections around it, from the outermost. */
  readonly path: readonly string[];
  readonly key: string;
  /** Values that may stand there. */
  readonly values: readonly string[];
}

/** Lists all settings in the schemas of these sections. */
export function knownSettings(schemas: ReadonlyMap<string, SectionSchema>): readonly KnownSetting[] {
  return [...schemas].flatMap(([name, schema]) => settingsIn([name], schema));
}

function settingsIn(path: readonly string[], schema: SectionSchema): readonly KnownSetting[] {
  const properties = Object.entries((schema['properties'] ?? {}) as Readonly<Record<string, SectionSchema>>);
  return properties.flatMap(([key, property]) => {
    const own = (property['items'] ?? property) as SectionSchema;
    return own['type'] === 'object'
      ? settingsIn([...path, key], own)
      : [{ path, key, values: valuesOf(own) }];
  });
}

function valuesOf(schema: SectionSchema): readonly string[] {
  const choices = (schema['anyOf'] ?? []) as readonly SectionSchema[];
  if (choices.length > 0) return choices.flatMap(valuesOf);
  if (schema['enum'] !== undefined) return (schema['enum'] as readonly unknown[]).map(String);
  if (schema['const'] !== undefined) return [String(schema['const'])];
  if (schema['type'] === 'boolean') return ['yes', 'no'];
  if (schema['type'] !== 'integer') return [];
  const { minimum = 0, maximum = 2 ** 32 - 1 } = schema as { minimum?: number; maximum?: number };
  const between = [1, 2, 5, 50, 300, 1000, 5406].filter((each) => each > minimum && each < maximum);
  return [minimum, maximum, ...between].map(String);
}
