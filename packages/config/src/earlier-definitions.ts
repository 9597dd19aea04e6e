/*
 * A package may bring its own copy of the SDK. Up to 0.1.8, the class of an engine does not reveal its settings and
 * secrets. Its definition is known only if `collectDefinitions` was called before the import of the package.
 */
import { collectedDefinitions } from '@coterie/contract/internal';
import type { Manifest } from '@coterie/contract/manifest';
import type { DefinedSettings } from './engine-sections.js';

interface Spec {
  readonly name: string;
  readonly settings?: object;
  readonly secrets?: readonly string[];
}

/**
 * Returns the settings of a plugin's engines that are not among `known`. Such an engine reads the section of its plugin,
 * but an operator may have put a secret into the section with the engine's name, so both sections get the settings.
 */
export function earlierDefinitions(manifest: Manifest, known: readonly DefinedSettings[]): DefinedSettings[] {
  const isNamed = (name: string) => (each: { readonly name: string }) => each.name === name;
  return (collectedDefinitions<{ readonly spec: Spec }>() ?? []).flatMap(
    ({ spec: { name, settings = {}, secrets = [] } }) => {
      const entries = Object.entries(settings).map(
        ([key, value]) =>
          [key, { type: typeof value, ...(secrets.includes(key) && { 'x-secret': true }) }] as const,
      );
      if (entries.length === 0 || !manifest.services.some(isNamed(name)) || known.some(isNamed(name)))
        return [];
      const schema = { properties: Object.fromEntries(entries) };
      return [name, manifest.name].map((section) => ({ name: section, schema }));
    },
  );
}
