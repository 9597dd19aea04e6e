import { checkArgument } from '@coterie/contract/portable';
import type { EngineDefinition } from './spec.js';
import type { Version } from './version.js';

/** A registered symbol, so that every copy of the SDK recognises a definition. */
export const VERSIONS = Symbol.for('@coterie/sdk/versions@1');
const FIRST_SERVICE = 1024;

/** Whether a value was returned by `defineEngine`, in any copy of the SDK. */
export function isEngineDefinition(value: unknown): value is EngineDefinition {
  return versionsOf(value) !== undefined;
}

/** Returns the default service number of an engine: the FNV-1a hash of its name, mapped to 1024 to 65535. */
export function serviceOf(name: string): number {
  let hash = 0x811c9dc5;
  for (const byte of Buffer.from(name)) hash = Math.imul(hash ^ byte, 0x01000193);
  return FIRST_SERVICE + ((hash >>> 0) % (0x10000 - FIRST_SERVICE));
}

/** Returns the name and the service number of the engine that a program has passed to a client. */
export function addressOf(engine: {
  readonly name: string;
  readonly service?: number;
}): Required<typeof engine> {
  const { name, service } = checkArgument('engine', engine, 'object');
  return { name, service: service ?? serviceOf(checkArgument('engine.name', name, 'string')) };
}

export function versionsOf(value: unknown): readonly Version[] | undefined {
  return (value as { [VERSIONS]?: readonly Version[] } | null | undefined)?.[VERSIONS];
}
