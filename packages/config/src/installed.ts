import { isDeepStrictEqual } from 'node:util';
import type { Plugin } from '@coterie/contract';
import type { Manifest } from '@coterie/contract/manifest';
import type { LoadInput, SectionSchema } from './configuration.js';
import { definitionsIn, engineSectionsOf, withEngineSettings } from './engine-sections.js';
import { coreSchemas } from './schema-sections.js';

/** The installed plugins. None of their code has run. */
export interface Installed {
  readonly found: readonly { readonly manifest: Manifest; readonly schema: SectionSchema | undefined }[];
  /** Whether an error, which the caller reports, may have kept a plugin out of `found`. */
  readonly isIncomplete?: boolean;
}

/** What the plugins declare about the configuration. */
export function declarationsOf({
  found,
}: Installed): Pick<LoadInput, 'pluginSchemas' | 'engineSections' | 'transports' | 'capabilities'> {
  const taken = new Set([...coreSchemas.keys(), ...found.map(({ manifest }) => manifest.name)]);
  const ofEngines = found
    .flatMap(({ schema }) => engineSectionsOf(schema))
    .filter(({ name }) => !taken.has(name));
  return {
    pluginSchemas: new Map([
      ...found.flatMap(({ manifest, schema }) => (schema ? [[manifest.name, schema] as const] : [])),
      ...ofEngines.map(({ name, schema }) => [name, schema] as const),
    ]),
    engineSections: ofEngines,
    transports: found.flatMap(({ manifest }) => manifest.transports),
    capabilities: new Map(
      found.flatMap(({ manifest }) => Object.entries(manifest.transportCapabilities ?? {})),
    ),
  };
}

/** Returns the schema that a plugin's code calls for, or undefined if its package has that schema already. */
export function missingSchemaOf(
  { manifest, schema }: Installed['found'][number],
  plugin: Plugin,
): SectionSchema | undefined {
  const engines = definitionsIn(plugin).filter((engine) => engine.schema !== undefined);
  if (engines.length === 0) return undefined;
  const complete = withEngineSettings(manifest, schema, engines, true);
  return isDeepStrictEqual(complete, schema) ? undefined : complete;
}

/** Replaces the schemas of the plugins with these names. */
export function withSchemas<T extends Installed>(
  installed: T,
  schemas: ReadonlyMap<string, SectionSchema>,
): T {
  const found = installed.found.map((each) => ({
    ...each,
    schema: schemas.get(each.manifest.name) ?? each.schema,
  }));
  return { ...installed, found };
}
