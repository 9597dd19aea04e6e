import { isDeepStrictEqual } from 'node:util';
import { CoterieError, type Plugin } from '@coterie/contract';
import type { Manifest } from '@coterie/contract/manifest';
import type { LoadInput, SectionSchema } from './configuration.js';
import {
  definitionsIn,
  engineSectionsOf,
  undeclaredSecretOf,
  withEngineSettings,
} from './engine-sections.js';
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

/**
 * Returns the schema that a plugin's code calls for, or undefined if its package has that schema already.
 * @throws CoterieError COTERIE_E_CONFIG_VALUE if only the schema marks a setting of an engine as secret
 */
export function missingSchemaOf(
  { manifest, schema }: Installed['found'][number],
  plugin: Plugin,
): SectionSchema | undefined {
  const engines = definitionsIn(plugin).filter((engine) => engine.schema !== undefined);
  if (engines.length === 0) return undefined;
  const complete = withEngineSettings(manifest, schema, engines, true);
  // The complete schema takes the sections of engines from the code alone, and so lacks what the author has marked there.
  const marked = {
    ...complete,
    $defs: { ...(complete['$defs'] as object), ...(schema?.['$defs'] as object) },
  };
  for (const engine of engines) {
    const key = undeclaredSecretOf(engine, manifest.name, marked);
    if (key !== undefined)
      throw new CoterieError(
        'COTERIE_E_CONFIG_VALUE',
        `the schema marks ${key} with "x-secret", but the engine ${engine.name} takes it for an ordinary setting: add '${key}' to "secrets" in defineEngine and read it only in actions, or remove the mark`,
      );
  }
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
