import { realpathSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { isEngineDefinition, type EngineDefinition } from '@coterie/sdk/define';
import { attempt } from '@coterie/sdk/internal';
import type { JoinOptions } from './options.js';
import { refused } from './refused.js';

/** Where the thread of a member finds definitions: functions cannot go to another thread. */
interface EngineModule {
  readonly url: string;
  /** Left out: the latest version of each engine that the module exports. */
  readonly only?: { readonly name: string; readonly version: number };
}

/** An engine that is no package. */
export type LocalEngine = EngineDefinition | EngineModule;

/** The engines of the options that are no packages. @throws CoterieError COTERIE_E_MEMBER_OPTIONS */
export function localEnginesOf({ engines = [], thread }: Partial<JoinOptions>): readonly LocalEngine[] {
  return engines.flatMap((engine): LocalEngine[] => {
    if (typeof engine === 'string') return [];
    if (engine instanceof URL) return [{ url: engine.href }];
    if (!isEngineDefinition(engine))
      throw refused('"engines" takes definitions from defineEngine, URLs of modules, and names of packages');
    if (thread === 'program') return [engine];
    const { name, wire, module: url } = engine;
    if (url === undefined || url === mainModule()) throw needsOwnModule(`the engine ${name}`);
    return [{ url, only: { name, version: wire.max } }];
  });
}

/**
 * Whether the options certainly lack this engine. Only the member's thread knows which engines a package or a module
 * has.
 */
export function lacks({ engines = [] }: Partial<JoinOptions>, name: string): boolean {
  return engines.every((engine) => isEngineDefinition(engine) && engine.name !== name);
}

/** Imports the modules of local engines. @throws CoterieError COTERIE_E_MEMBER_OPTIONS */
export async function definitionsOf(engines: readonly LocalEngine[]): Promise<readonly EngineDefinition[]> {
  const definitions: EngineDefinition[] = [];
  for (const engine of engines)
    definitions.push(...(isEngineDefinition(engine) ? [engine] : await read(engine)));
  return definitions;
}

export function needsOwnModule(what: string): Error {
  return refused(
    `the thread of the member has to import ${what}, and would run the program again: export the engine from a module of its own. With a bundler, see docs/reference/member-reference.md#bundlers-and-bun`,
  );
}

async function read({ url, only }: EngineModule): Promise<readonly EngineDefinition[]> {
  const exported = (await import(url).catch((error: unknown) => {
    throw refused(`importing ${url} failed: ${error instanceof Error ? error.message : String(error)}`);
  })) as { default?: unknown };
  // Node.js does not find all names that a CommonJS module exports.
  const found = [...Object.values(exported), ...Object.values(exported.default ?? {})]
    .filter(isEngineDefinition)
    .filter(({ name, wire }) => only === undefined || (name === only.name && wire.max === only.version))
    .sort((a, b) => a.wire.max - b.wire.max);
  if (found.length > 0) return [...new Map(found.map((each) => [each.name, each])).values()];
  throw refused(
    only === undefined
      ? `${url} exports no engine from defineEngine`
      : `${url} defines the engine ${only.name}, but does not export it: export it, or list the URL of a module that does`,
  );
}

function mainModule(): string | undefined {
  return attempt(() => pathToFileURL(realpathSync(process.argv[1] ?? '')).href);
}
