import { isAbsolute } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { EngineSource, Version } from './version.js';

const DEFINED = Symbol.for('@coterie/sdk/defined@1');
const MAX_CALLERS = 10;
const collector = globalThis as { [DEFINED]?: Version[] };

/** Lets {@link importVersion} find a definition that no module exports. */
export function noteDefinition(version: Version): void {
  collector[DEFINED]?.push(version);
}

/**
 * Imports an engine's code in a fresh thread or process. Returns undefined unless the import defines exactly
 * one engine with this name and version.
 */
export async function importVersion({ name, version, modules }: EngineSource): Promise<Version | undefined> {
  const defined = (collector[DEFINED] ??= []);
  for (const url of modules) {
    await import(url);
    const found = defined.filter(({ spec, number }) => spec.name === name && number === version);
    if (found.length > 0) return found.length === 1 ? found[0] : undefined;
  }
  return undefined;
}

/** The modules on the stack below this function, the innermost first, without those of Node.js. */
export function callingModules(below: (...args: never[]) => unknown): string[] {
  const { prepareStackTrace, stackTraceLimit } = Error;
  try {
    Object.assign(Error, {
      prepareStackTrace: (_: Error, sites: unknown) => sites,
      stackTraceLimit: MAX_CALLERS,
    });
    const trace: { stack?: NodeJS.CallSite[] } = {};
    Error.captureStackTrace(trace, below);
    const files = (trace.stack ?? []).map((site) => (site.isAsync() ? 'node:' : (site.getFileName() ?? '')));
    // The frames below one of Node.js belong to whoever has loaded the module.
    const end = files.findIndex((file) => file.startsWith('node:'));
    const own = files.slice(0, end < 0 ? undefined : end).filter((file) => file !== '');
    return [...new Set(own.map((file) => (isAbsolute(file) ? pathToFileURL(file).href : file)))];
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  }
}
