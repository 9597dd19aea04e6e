import type { EngineDefinition } from './spec.js';
import type { Version } from './version.js';

/** A registered symbol, so that every copy of the SDK recognises a definition. */
export const VERSIONS = Symbol.for('@coterie/sdk/versions@1');
const FIRST_SERVICE = 1024;

/** True for what `defineEngine` of any copy of the SDK has returned. */
export function isEngineDefinition(value: unknown): value is EngineDefinition {
  return versionsOf(value) !== undefined;
}

/** The service number of an engine that names none: FNV-1a of its name, in the range for everybody. */
export function serviceOf(name: string): number {
  let hash = 0x811c9dc5;
  for (const byte of Buffer.from(name)) hash = Math.imul(hash ^ byte, 0x01000193);
  return FIRST_SERVICE + ((hash >>> 0) % (0x10000 - FIRST_SERVICE));
}

export function versionsOf(value: unknown): readonly Version[] | undefined {
  return (value as { [VERSIONS]?: readonly Version[] } | null | undefined)?.[VERSIONS];
}
