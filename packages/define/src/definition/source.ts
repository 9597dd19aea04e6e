import type { EngineSource, Version } from './version.js';

const DEFINED = Symbol.for('@coterie/sdk/defined@1');
const collector = globalThis as { [DEFINED]?: Version[] };

/** Lets {@link importVersion} find a definition that no module exports. */
export function noteDefinition(version: Version): void {
  collector[DEFINED]?.push(version);
}

/**
 * Imports an engine's code in another thread or process. Returns undefined unless the import defines exactly
 * one engine with this name and version.
 */
export async function importVersion({ name, version, modules }: EngineSource): Promise<Version | undefined> {
  const defined = (collector[DEFINED] ??= []);
  const earlier = defined.length;
  // The import of another engine may have defined this one, or a copy of it from other modules.
  const isWanted = ({ spec, number, source }: Version, at: number): boolean =>
    spec.name === name && number === version && (at >= earlier || source.modules.join() === modules.join());
  for (const url of modules) {
    await import(url);
    const found = defined.filter(isWanted);
    if (found.length > 0) return found.length === 1 ? found[0] : undefined;
  }
  return undefined;
}
