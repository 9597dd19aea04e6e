/*
 * An engine of `defineEngine` reads the section that bears its own name, also if its plugin has another name. The
 * plugin's schema describes such a section under `$defs`.
 */
import type { SectionSchema } from './configuration.js';
import { SchemaCursor } from './secrets/schema-cursor.js';

const PREFIX = 'section:';
/** Marks an engine whose settings the plugin's section has accepted before the engine got a section of its own. */
const FALLBACK = 'x-falls-back';

type Schemas = Readonly<Record<string, SectionSchema>>;

/** An engine of `defineEngine`, as its class describes it. */
export interface DefinedSettings {
  readonly name: string;
  readonly schema?: { readonly properties: Readonly<Record<string, object>> } | undefined;
}

/** The section of an engine whose plugin has another name. */
export interface EngineSection {
  readonly name: string;
  readonly schema: SectionSchema;
  /** Whether the engine reads its plugin's section if the file lacks this one. */
  readonly fallsBack: boolean;
}

/** Returns the definitions of those engines that `defineEngine` has made. */
export function definitionsIn({ engines }: { readonly engines: readonly object[] }): DefinedSettings[] {
  return engines.flatMap((type) => (type as { definition?: DefinedSettings }).definition ?? []);
}

/** Returns the sections that a plugin's schema describes for its engines. */
export function engineSectionsOf(schema: SectionSchema | undefined): EngineSection[] {
  return Object.entries((schema?.['$defs'] ?? {}) as Schemas).flatMap(([key, entry]) => {
    if (!key.startsWith(PREFIX) || entry['properties'] === undefined) return [];
    const { [FALLBACK]: fallsBack, ...own } = entry;
    return { name: key.slice(PREFIX.length), schema: own, fallsBack: fallsBack === true };
  });
}

/**
 * Adds the settings of a plugin's engines to its schema, and keeps what its author has written.
 * @param manifest has the engines that operators may have configured already
 * @param isLenient whether a section that gets its first schema accepts unknown keys, as it did without one
 */
export function withEngineSettings(
  manifest: { readonly name: string; readonly services: readonly { readonly name?: string }[] },
  written: SectionSchema | undefined,
  engines: readonly DefinedSettings[],
  isLenient: boolean = false,
): SectionSchema {
  const empty = { type: 'object', additionalProperties: isLenient };
  let schema: SectionSchema = written ?? empty;
  for (const { name, schema: { properties = {} } = {} } of engines) {
    const settings = Object.entries(properties as Schemas);
    if (name === manifest.name) {
      schema = withSettings(schema, settings);
      continue;
    }
    const definitions = schema['$defs'] as Schemas | undefined;
    const earlier = definitions?.[PREFIX + name];
    const accepted = settings.filter(([key]) => written && new SchemaCursor(written).accepts(key));
    const isListed = manifest.services.some((service) => (service.name ?? manifest.name) === name);
    const fallsBack = earlier ? earlier[FALLBACK] === true : isListed && accepted.length > 0;
    if (fallsBack) schema = withSettings(schema, accepted);
    // Without any schema, operators could not tell which section the engine reads, so a secret may be in either.
    if (written === undefined && isLenient)
      schema = withSettings(
        schema,
        settings.filter(([, setting]) => setting['x-secret']),
      );
    const base = { ...empty, additionalProperties: earlier ? false : isLenient };
    const entry = { ...withSettings(base, settings), ...(fallsBack && { [FALLBACK]: true }) };
    schema = { ...schema, $defs: { ...definitions, [PREFIX + name]: entry } };
  }
  return schema;
}

/**
 * Returns a setting that is secret in a section which the engine may read, but not in the engine's definition. The node
 * does not replicate such a setting, and only the definition can keep handlers from reading the default in its place.
 */
export function undeclaredSecretOf(
  { name, schema: defined }: DefinedSettings,
  plugin: string,
  schema: SectionSchema,
): string | undefined {
  const own = name === plugin ? undefined : engineSectionsOf(schema).find((each) => each.name === name);
  const sections = own === undefined ? [schema] : [own.schema, ...(own.fallsBack ? [schema] : [])];
  return Object.entries((defined?.properties ?? {}) as Schemas).find(
    ([key, setting]) =>
      !setting['x-secret'] && sections.some((section) => new SchemaCursor(section).child(key).isSecret),
  )?.[0];
}

/** The code decides the type of a setting and whether it is secret. Other keywords, such as `minimum`, stay. */
function withSettings(section: SectionSchema, settings: readonly [string, SectionSchema][]): SectionSchema {
  if (settings.length === 0) return section;
  const properties = { ...(section['properties'] as Schemas | undefined) };
  for (const [key, { type, ...secrecy }] of settings) {
    const written = properties[key];
    const writtenType = written?.['type'] === 'integer' ? 'number' : written?.['type'];
    const fits = written !== undefined && (typeof writtenType !== 'string' || writtenType === type);
    properties[key] = { ...written, ...(!fits && { type }), ...secrecy };
  }
  return { ...section, properties };
}
