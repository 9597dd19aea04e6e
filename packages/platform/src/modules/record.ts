/** Keeps the modules that this thread loads, for `replay.ts`. It has to run before them, so it imports no other package. */
import type { LoadedModules } from '@coterie/contract/host';
import { ModuleLog, logMemory } from './log.js';
import { recordLoaded, recordResolved } from './record-hooks.js';
import { HAS_SYNC_HOOKS, Module, ModuleIndex, isRequire, moduleUrl, requireKey } from './replay.js';

const { openSync, readFileSync } = process.getBuiltinModule('node:fs');
const { fileURLToPath, pathToFileURL } = process.getBuiltinModule('node:url');
const { isDeepStrictEqual } = process.getBuiltinModule('node:util');
const { isModuleNamespaceObject } = process.getBuiltinModule('node:util/types');

const FLAGS = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ');
const LOADER_FLAG = /(^|[\s"])(-r|--(require|import|(experimental.)?loader))\b/;

let recorder: Recorder | undefined;

/** Call it first, and only in a process or thread of our own. A further call changes nothing. */
export function recordModules(): void {
  // Bun lacks the hooks that a replay needs.
  if (!('bun' in process.versions)) recorder ??= new Recorder();
}

/** Runs the import of these modules, which may define engines, and completes their record. */
export async function recordingImport<T>(urls: readonly string[], load: () => Promise<T>): Promise<T> {
  if (urls.length === 0) return load();
  if (recorder?.prepare() === false) recorder = undefined;
  const loaded = await load();
  await recorder?.complete(urls);
  return loaded;
}

/** Imports the entry of one of these packages. Coterie's own define no engine that another thread imports. */
export function importPlugin(
  path: string,
  packages: readonly { readonly packageName: string; readonly entry: string }[],
): Promise<unknown> {
  const url = pathToFileURL(path).href;
  const isOwn = packages.some(
    ({ packageName, entry }) => entry === path && packageName.startsWith('@coterie/'),
  );
  return recordingImport(isOwn ? [] : [url], () => import(url));
}

/** Undefined if this thread does not record. */
export function loadedModules(): LoadedModules | undefined {
  return recorder?.modules;
}

class Recorder {
  readonly modules: LoadedModules;
  private readonly log = new ModuleLog(logMemory());
  private readonly logs = [this.log.memory];

  constructor() {
    const { log, logs } = this;
    const replay = new URL('replay.js', import.meta.url);
    // A `data:` URL cannot have a relative source map, and is too long for a stack trace.
    const source = readFileSync(replay, 'utf8').replace(/^\/\/# .*/m, '');
    this.modules = {
      loader: moduleUrl(`${source}\n//# sourceURL=${replay.href}`),
      logs,
    };
    recordCommonJs(log);
    Module.registerHooks?.({
      resolve: (specifier, context, next) =>
        recordResolved(log, specifier, { ...context }, next(specifier, context)),
    });
    if (HAS_SYNC_HOOKS)
      Module.registerHooks!({
        load(url, context, next) {
          const loaded = next(url, context);
          return isRequire(context) && !loaded.format?.startsWith('module')
            ? loaded
            : recordLoaded(log, url, loaded);
        },
      });
  }

  /** Only hooks see what a loader makes of a module. Returns false if their thread is forbidden, which a replay needs too. */
  prepare(): boolean {
    if (HAS_SYNC_HOOKS || this.logs.length > 1) return true;
    if (process.permission?.has('worker') === false) return false;
    if (!LOADER_FLAG.test(FLAGS)) return true;
    const data = logMemory();
    Module.register(new URL('record-hooks.js', import.meta.url), { data });
    this.logs.push(data);
    return true;
  }

  async complete(urls: readonly string[]): Promise<void> {
    const { log } = this;
    const index = new ModuleIndex(this.logs);
    if (!HAS_SYNC_HOOKS) new (await import('./scan.js')).ModuleScan(log, index, FLAGS).run(urls);
    for (const url of index.keys('imported')) {
      const path = fileURLToPath(url);
      const isCommonJs =
        Module._cache[path]?.loaded && !path.endsWith('.json') && !index.get('required', url);
      // A hook may serve a wrapper under the path of the module, as that of OpenTelemetry does.
      const isWrapper = index.get('source', url)?.value === 'module';
      if (!isCommonJs || isWrapper || index.get('names', url)) continue;
      // It has run already, so this only gets the exports that Node.js has detected.
      const namespace = (await import(url).catch(() => undefined)) as object | undefined;
      if (namespace !== undefined) log.add('names', url, JSON.stringify(Object.keys(namespace)));
    }
  }
}

/** A preloaded hook may have made any value of a JSON file. */
function losslessJson(value: unknown): string | undefined {
  try {
    const json = JSON.stringify(value);
    return isDeepStrictEqual(JSON.parse(json), value) ? json : undefined;
  } catch {
    return undefined;
  }
}

/** Hooks do not see CommonJS in all versions, nor what a loader in `require.extensions` makes of a file. */
function recordCommonJs(log: ModuleLog): void {
  const { _extensions, _resolveFilename, prototype } = Module;
  const { _compile, load } = prototype;
  Module._resolveFilename = function (...args) {
    const path = _resolveFilename.apply(this, args);
    if (path !== args[0]) log.add('path', requireKey(...args), path);
    return path;
  };
  prototype._compile = function (...args) {
    const [source, path, format] = args;
    log.add('script', path, format ?? '', source);
    return _compile.apply(this, args);
  };
  const loadJson = _extensions['.json'];
  _extensions['.json'] = (module, path) => {
    loadJson(module, path);
    const json = losslessJson(module.exports);
    if (json !== undefined) log.add('script', path, 'json', json);
  };
  prototype.load = function (path) {
    load.call(this, path);
    // The descriptor outlives the name of the file.
    if (path.endsWith('.node')) log.add('addon', path, `/proc/${process.pid}/fd/${openSync(path, 'r')}`);
    else if (isModuleNamespaceObject(this.exports) && this.children.length === 0)
      log.add('required', pathToFileURL(path).href, '');
  };
}
