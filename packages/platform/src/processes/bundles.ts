/**
 * Loads Coterie's packages from the bundles that the build writes. This module runs before them, so it imports none.
 */

// An import would evaluate all lazy exports of these, and load the modules behind them.
const { readFileSync, statSync } = process.getBuiltinModule('node:fs');
const { registerHooks } = process.getBuiltinModule('node:module') as {
  registerHooks?: (hooks: { resolve: typeof resolve }) => void;
};

interface Context {
  readonly parentURL: string | undefined;
}

interface Resolved {
  readonly url: string;
  readonly format?: string;
  readonly shortCircuit?: boolean;
}

/** The file in `dist/bundle` for each entry point of a package. */
type Entries = Readonly<Record<string, string>>;

/** The folder `dist` of a package, in a clone or in node_modules. */
const MODULE = /^(file:.*\/(?:packages|@coterie)\/[\w-]+\/dist\/).+\.js$/;
/** Preloaded code may have imported modules already, or hook them. Source maps and breakpoints refer to the modules. */
const NEEDS_MODULES =
  /(^|[\s"])(-r|--(require|import|(experimental.)?loader|inspect|enable.source.maps|preserve.symlinks))\b/;

const packages = new Set<string>();
const bundles = new Map<string, string>();
/** The folders of the bundles. Their imports need no search. */
const inUse = new Set<string>();
/** What bundles have imported, by folder and specifier. */
const resolved = new Map<string, Resolved>();

/**
 * From now on, an entry point of a package resolves to its bundle, whoever imports it. So there is still one instance
 * of each module. Call it first, and only in a process or thread of our own. Before Node.js 22.15 it does nothing.
 * @returns the URL of the bundle for each entry point of the packages in use, as they come into use
 */
export function useBundles(): ReadonlyMap<string, string> {
  const { NODE_OPTIONS = '', NODE_V8_COVERAGE } = process.env;
  if (!NODE_V8_COVERAGE && !NEEDS_MODULES.test([...process.execArgv, NODE_OPTIONS].join(' ')))
    registerHooks?.({ resolve });
  return bundles;
}

function resolve(
  specifier: string,
  context: Context,
  next: (specifier: string, context: Context) => Resolved,
): Resolved {
  const { parentURL = '' } = context;
  const folder = parentURL.slice(0, parentURL.lastIndexOf('/') + 1);
  if (!inUse.has(folder)) return bundled(next(specifier, context));
  if (specifier.startsWith('./')) return moduleAt(folder + specifier.slice(2));
  const found = resolved.get(folder + specifier) ?? {
    ...bundled(next(specifier, context)),
    shortCircuit: true,
  };
  resolved.set(folder + specifier, found);
  return found;
}

function bundled(found: Resolved): Resolved {
  const [, dist] = MODULE.exec(found.url) ?? [];
  if (dist === undefined) return found;
  if (!packages.has(dist))
    for (const [path, file] of Object.entries(entriesIn(dist)))
      bundles.set(dist + path, `${dist}bundle/${file}`);
  packages.add(dist);
  const bundle = bundles.get(found.url);
  if (bundle === undefined) return found;
  inUse.add(`${dist}bundle/`);
  return moduleAt(bundle);
}

function moduleAt(url: string): Resolved {
  return { url, format: 'module', shortCircuit: true };
}

/** None if there is no bundle, or if `tsc` alone has compiled the package since. */
function entriesIn(dist: string): Entries {
  try {
    const list = new URL('bundle/entries.json', dist);
    const built = statSync(new URL('.tsbuildinfo', dist), { throwIfNoEntry: false });
    if (built !== undefined && built.mtimeMs > statSync(list).mtimeMs) return {};
    return JSON.parse(readFileSync(list, 'utf8')) as Entries;
  } catch {
    return {};
  }
}
