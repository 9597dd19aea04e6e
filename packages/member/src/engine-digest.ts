import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { attempt } from '@coterie/sdk/internal';
import type { MemberConfiguration } from './configuration.js';
import type { Definition } from './local-engines.js';

const RELATIVE_IMPORT = /\b(?:from|import|require)\s*\(?\s*['"](\.\.?\/[^'"\n]+)['"]/g;
/** The key under which every copy of the SDK keeps the versions of a definition. */
const VERSIONS = Symbol.for('@coterie/sdk/versions@1');

interface Version {
  readonly spec: object;
  readonly source?: { readonly modules: readonly string[]; readonly ordinal?: number };
}

/** Returns the versions of an engine, of which the latest comes last. A plugin of services has none. */
export function versionsOf(definition: Definition): readonly Version[] {
  return (definition as { [VERSIONS]?: readonly Version[] })[VERSIONS] ?? [];
}

/** A digest of the code of a member's own engines. It runs none of that code, and leaves installed packages out. */
export function engineDigest({ localEngines }: MemberConfiguration): string {
  const sources = localEngines.map((engine) =>
    'url' in engine ? modulesOf(engine.url) : handlersOf(engine),
  );
  return createHash('sha256').update(JSON.stringify(sources)).digest('hex');
}

/** The source of a module, and of all that it imports by relative paths. */
function modulesOf(url: string): string[] {
  const paths = new Set([attempt(() => fileURLToPath(url))]);
  const sources: string[] = [];
  for (const path of paths) {
    const source = (path && attempt(() => readFileSync(path, 'utf8'))) ?? '';
    sources.push(source);
    for (const [, specifier] of source.matchAll(RELATIVE_IMPORT))
      paths.add(attempt(() => createRequire(path!).resolve(specifier!)));
  }
  return sources;
}

/** Returns the source of a definition's functions. Only they count: in the program's thread, it may be part of a bundle. */
export function handlersOf(definition: Definition): string[] {
  return versionsOf(definition)
    .flatMap(({ spec }) => Object.values(spec) as unknown[])
    .flatMap((part) => (typeof part === 'object' ? Object.entries(part ?? {}) : [['', part]]))
    .flatMap(([name, value]) => (typeof value === 'function' ? `${name} ${value}` : []));
}
