import type { EngineSource, Version } from './version.js';

const DEFINED = Symbol.for('@coterie/sdk/defined@1');
const collector = globalThis as { [DEFINED]?: Version[] };

/** How often the same modules have defined each version of an engine in the current synchronous run. */
const counts = new Map<string, number>();

/**
 * Lets {@link importVersion} find a definition that no module exports. If the same modules define an engine several
 * times, the field `ordinal` in its source lets another thread tell the definitions apart.
 */
export function noteDefinition(version: Version): void {
  // A development server evaluates a module again after each edit, and must arrive at the same numbers.
  if (counts.size === 0) void Promise.resolve().then(() => counts.clear());
  const key = JSON.stringify(version.source);
  const ordinal = counts.get(key) ?? 0;
  counts.set(key, ordinal + 1);
  if (ordinal > 0) Object.assign(version.source, { ordinal });
  collector[DEFINED]?.push(version);
}

/**
 * Imports an engine's code in another thread or process. Returns undefined unless the import creates exactly one
 * definition with this source. The module of a factory may itself define another engine with the same name.
 */
export async function importVersion(wanted: EngineSource): Promise<Version | undefined> {
  const defined = (collector[DEFINED] ??= []);
  for (const url of wanted.modules) {
    await import(url);
    const found = defined.filter(({ source }) => JSON.stringify(source) === JSON.stringify(wanted));
    if (found.length > 0) return found.length === 1 ? found[0] : undefined;
  }
  return undefined;
}
