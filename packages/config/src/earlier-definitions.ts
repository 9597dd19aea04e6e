/*
 * A package may bring its own copy of the SDK. Up to 0.1.8, the class of an engine does not reveal its settings and
 * secrets, but `defineEngine` adds each definition to a global list if that list exists.
 */
import type { Manifest } from '@coterie/contract/manifest';
import type { DefinedSettings } from './engine-sections.js';

const DEFINED = Symbol.for('@coterie/sdk/defined@1');
const collector = globalThis as { [DEFINED]?: { readonly spec: Spec }[] };

interface Spec {
  readonly name: string;
  readonly settings?: object;
  readonly secrets?: readonly string[];
}

/** Call this before the import of a plugin, so that {@link earlierDefinitions} finds its engines. */
export function collectDefinitions(): void {
  collector[DEFINED] ??= [];
}

/**
 * Returns the settings of a plugin's engines that are not among `known`. Such an engine reads the section of its plugin,
 * but an operator may have put a secret into the section with the engine's name, so both sections get the settings.
 */
export function earlierDefinitions(manifest: Manifest, known: readonly DefinedSettings[]): DefinedSettings[] {
  const isNamed = (name: string) => (each: { readonly name: string }) => each.name === name;
  return (collector[DEFINED] ?? []).flatMap(({ spec: { name, settings = {}, secrets = [] } }) => {
    const entries = Object.entries(settings).map(
      ([key, value]) =>
        [key, { type: typeof value, ...(secrets.includes(key) && { 'x-secret': true }) }] as const,
    );
    if (entries.length === 0 || !manifest.services.some(isNamed(name)) || known.some(isNamed(name)))
      return [];
    const schema = { properties: Object.fromEntries(entries) };
    return [name, manifest.name].map((section) => ({ name: section, schema }));
  });
}
