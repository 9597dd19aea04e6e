import { realpathSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import type { Plugin } from '@coterie/sdk';
import { isEngineDefinition, type EngineDefinition } from '@coterie/sdk/define';
import { attempt } from '@coterie/sdk/internal';
import { versionsOf } from './engine-digest.js';
import { describePlugin, isServicePlugin } from './local-services.js';
import type { JoinOptions } from './options.js';
import { refused } from './refused.js';

const WITHOUT_TOOLS =
  "The member's thread imports modules without your bundler or test runner. If this one needs such a tool, compile it separately " +
  `and list its URL in "engines", or list the definition and set thread: 'program'. ` +
  'See docs/building/frameworks.md.';
const OWN_ENTRY =
  'If your sources do that already, a bundler has merged that module into the program: make the module an entry point ' +
  'of the server build. For Vite, add the plugin in docs/building/frameworks.md#vite-and-sveltekit.';

/** Where the thread of a member finds definitions: functions cannot go to another thread. */
interface EngineModule {
  readonly url: string;
  /**
   * An engine, or the description of a plugin of services. Left out: all such plugins that the module exports, and the
   * latest version of each engine.
   */
  readonly only?: { readonly name: string; readonly identity: string } | string;
}

/** An engine, or a plugin of services, that is no package. */
export type LocalEngine = Definition | EngineModule;
export type Definition = EngineDefinition | Plugin;

/** The engines of the options that are no packages. @throws CoterieError COTERIE_E_MEMBER_OPTIONS */
export function localEnginesOf({ engines = [], thread }: Partial<JoinOptions>): readonly LocalEngine[] {
  return engines.flatMap((engine): LocalEngine[] => {
    if (typeof engine === 'string') return [];
    if (engine instanceof URL) return [{ url: engine.href }];
    if (!isEngineDefinition(engine)) {
      if (!isServicePlugin(engine))
        throw refused(
          '"engines" takes definitions from defineEngine, URLs of modules, and names of packages, and plugins from definePlugin that only provide services',
        );
      if (thread === 'program') return [engine];
      const only = describePlugin(engine);
      return [{ url: importable(engine.local?.module, only, 'plugin'), only }];
    }
    if (thread === 'program') return [engine];
    const { name, module } = engine;
    return [
      {
        url: importable(module, `the engine ${name}`, 'engine'),
        only: { name, identity: identityOf(engine) },
      },
    ];
  });
}

/**
 * Whether the options certainly lack this engine. Only the member's thread knows which engines a package or a module
 * has.
 */
export function lacks({ engines = [] }: Partial<JoinOptions>, name: string): boolean {
  return engines.every((engine) =>
    isEngineDefinition(engine) ? engine.name !== name : isServicePlugin(engine),
  );
}

/** Imports the modules of local engines. @throws CoterieError COTERIE_E_MEMBER_OPTIONS */
export async function definitionsOf(engines: readonly LocalEngine[]): Promise<readonly Definition[]> {
  const definitions: Definition[] = [];
  for (const engine of engines) definitions.push(...('url' in engine ? await read(engine) : [engine]));
  return definitions;
}

export function needsOwnModule(what: string, kind = 'engine'): Error {
  return refused(
    `the thread of the member has to import ${what}, and would run the program again: export the ${kind} from a module of its own, or set thread: 'program'. ${OWN_ENTRY}`,
  );
}

function importable(url: string | undefined, what: string, kind: string): string {
  if (url === undefined || url === mainModule()) throw needsOwnModule(what, kind);
  return url;
}

async function read({ url, only }: EngineModule): Promise<readonly Definition[]> {
  const exported = (await import(url).catch((error: unknown) => {
    throw refused(
      `importing ${url} failed: ${error instanceof Error ? error.message : String(error)}\n${WITHOUT_TOOLS}`,
    );
  })) as { default?: unknown };
  // Node.js does not find all names that a CommonJS module exports.
  const values = [
    ...new Set<unknown>([...Object.values(exported), ...Object.values(exported.default ?? {})]),
  ];
  const plugins = values.filter(isServicePlugin);
  if (typeof only === 'string') return [select(plugins, only, url)];
  const found = values
    .filter(isEngineDefinition)
    .filter((each) => only === undefined || identityOf(each) === only.identity)
    .sort((a, b) => a.wire.max - b.wire.max);
  const latest = [...new Map(found.map((each) => [each.name, each])).values()];
  for (const { name, wire, engine } of latest)
    if (found.some((each) => each.name === name && each.wire.max === wire.max && each.engine !== engine))
      throw refused(
        `${url} exports more than one definition of the engine ${name}: export only one, or list the URL of a module that does`,
      );
  const all = [...latest, ...(only ? [] : plugins)];
  if (all.length > 0) return all;
  throw refused(
    only === undefined
      ? `${url} exports no engine from defineEngine, and no services from definePlugin`
      : `${url} defines the engine ${only.name}, but does not export it: export the definition that you pass to join, or list the URL of a module that does. ${OWN_ENTRY}\n${WITHOUT_TOOLS}`,
  );
}

/**
 * Identifies a definition among the exports of its module, in any thread. The calling modules count, because a program
 * may call a factory of that module with other arguments. A loader or a test runner adds its own modules to the stack.
 */
function identityOf(definition: EngineDefinition): string {
  const { modules: [, ...callers] = [], ordinal = 0 } = versionsOf(definition).at(-1)?.source ?? {};
  const tool = callers.findIndex((url) => url.includes('/node_modules/'));
  const own = tool < 0 ? callers : callers.slice(0, tool);
  return JSON.stringify([definition.name, definition.wire.max, ordinal, own]);
}

function select(plugins: readonly Plugin[], description: string, url: string): Plugin {
  const [found, another] = plugins.filter((each) => describePlugin(each) === description);
  if (found === undefined)
    throw refused(
      `${url} defines ${description}, but does not export it: export it, or list the URL of a module that does. ${OWN_ENTRY}\n${WITHOUT_TOOLS}`,
    );
  if (another !== undefined)
    throw refused(
      `${url} exports more than one like ${description}: give each its own "name" in definePlugin`,
    );
  return found;
}

function mainModule(): string | undefined {
  return attempt(() => pathToFileURL(realpathSync(process.argv[1] ?? '')).href);
}
