/**
 * Makes a fresh thread or process load the modules that `record.ts` has kept. An installation may have removed this
 * file too, so it is passed on as text, and imports no other.
 */
import type {
  LoadFnOutput,
  LoadHook,
  LoadHookContext,
  ResolveFnOutput,
  ResolveHook,
  ResolveHookContext,
} from 'node:module';

export type EntryKind =
  /** What a specifier has resolved to in the hooks, by {@link importKey}. */
  | 'url'
  /** What it has resolved to in CommonJS, by {@link requireKey}. */
  | 'path'
  /** The format and source of a URL, after all loaders. */
  | 'source'
  /** The same for a path that CommonJS has loaded. */
  | 'script'
  /** The names under which ES modules see the exports of a CommonJS module, by URL. */
  | 'names'
  /** A lasting path for that of a native addon. */
  | 'addon'
  /** The {@link stampOf} a path that decides what an import gets. Only a scan records these. */
  | 'stamp'
  /** The URL of a module that was imported, and that of an ES module that was required. */
  | 'imported'
  | 'required';

interface Entry {
  readonly value: string;
  readonly body: Buffer;
}

/** A process gets a copy of the memory. */
type Log = SharedArrayBuffer | Uint8Array;
type SyncHook<C, R> = (subject: string, context: C, next: (subject: string, context: C) => R) => R;

interface CommonJsModule extends NodeJS.Module {
  load: (this: CommonJsModule, path: string) => void;
  _compile: (this: CommonJsModule, source: string, path: string, format?: string) => unknown;
}

export const Module = process.getBuiltinModule('node:module') as unknown as {
  readonly prototype: CommonJsModule;
  _cache: NodeJS.Dict<CommonJsModule>;
  readonly _extensions: Record<'.js' | '.json', (module: CommonJsModule, path: string) => unknown>;
  _resolveFilename: (...args: Parameters<typeof requireKey>) => string;
  _nodeModulePaths(folder: string): string[];
  register(url: string | URL, options?: { data: unknown }): void;
  registerHooks?(hooks: {
    resolve?: SyncHook<ResolveHookContext, ResolveFnOutput>;
    load?: SyncHook<LoadHookContext, LoadFnOutput>;
  }): void;
};
const { existsSync, statSync } = process.getBuiltinModule('node:fs');
const { dirname, isAbsolute } = process.getBuiltinModule('node:path');
const { pathToFileURL } = process.getBuiltinModule('node:url');

const [major = 0, minor = 0, patch = 0] = process.versions.node.split('.').map(Number);
/** In earlier versions, a synchronous `load` hook breaks imported CommonJS, and asynchronous loaders. */
export const HAS_SYNC_HOOKS =
  Module.registerHooks !== undefined &&
  (major > 25 || 100 * minor + patch >= ({ 22: 22_03, 24: 12_00, 25: 2_00 }[major] ?? Infinity));

export function isRequire({ conditions = [] }: { readonly conditions?: Iterable<string> }): boolean {
  return [...conditions].includes('require');
}

/** Changes with each write, and when the path leads to another file. */
export function stampOf(path: string): string {
  try {
    const stats = statSync(path, { throwIfNoEntry: false });
    return stats === undefined ? '' : `${stats.ino} ${stats.size} ${stats.ctimeMs}`;
  } catch {
    return '';
  }
}

export type Importer = Pick<ResolveHookContext, 'conditions' | 'parentURL'>;

export function importKey(specifier: string, context: Importer): string {
  return `${isRequire(context) ? 'require' : 'import'} ${context.parentURL} ${specifier}`;
}

export function requireKey(
  request: string,
  parent?: NodeJS.Module | null,
  _isMain?: boolean,
  options?: { readonly paths?: readonly string[] },
): string {
  // Node.js caches by folder, so only the first file of a folder resolves a request.
  return [dirname(parent?.filename ?? ''), request, ...(options?.paths ?? [])].join('\0');
}

export function moduleUrl(source: string): string {
  return `data:text/javascript;base64,${Buffer.from(source).toString('base64')}`;
}

/** Returns a module that loads and links this one with its imports, and throws before any of them runs. */
function linkOnly(url: string): string {
  return moduleUrl(
    `import '${moduleUrl(`throw new Error(${JSON.stringify(url)})`)}'; import ${JSON.stringify(url)};`,
  );
}

/** Reads the format of `ModuleLog`, also while it grows. An earlier log takes precedence. */
export class ModuleIndex {
  private readonly entries: Partial<Record<EntryKind, Map<string, Entry>>> = {};
  private readonly offsets: number[];

  constructor(private readonly logs: readonly Log[]) {
    this.offsets = logs.map(() => Uint32Array.BYTES_PER_ELEMENT);
  }

  get(kind: EntryKind, key: string): Entry | undefined {
    this.update();
    return this.entries[kind]?.get(key);
  }

  keys(kind: EntryKind): string[] {
    this.update();
    return [...(this.entries[kind]?.keys() ?? [])];
  }

  private update(): void {
    this.logs.forEach((log, number) => {
      const bytes = committed(log);
      let at = this.offsets[number]!;
      while (at < bytes.length) {
        const start = bytes.indexOf('\n', at) + 1;
        const [kind, key, value, length] = JSON.parse(bytes.toString('utf8', at, start)) as [
          EntryKind,
          string,
          string,
          number,
        ];
        const entries = (this.entries[kind] ??= new Map());
        at = start + length;
        if (!entries.has(key)) entries.set(key, { value, body: bytes.subarray(start, at) });
      }
      this.offsets[number] = at;
    });
  }
}

function committed(log: Log): Buffer {
  const wordBytes = Uint32Array.BYTES_PER_ELEMENT;
  if (!ArrayBuffer.isView(log))
    return Buffer.from(log, 0, wordBytes + Atomics.load(new Uint32Array(log, 0, 1), 0));
  const [length] = new Uint32Array(Uint8Array.from(log.subarray(0, wordBytes)).buffer);
  return Buffer.from(log.buffer, log.byteOffset, wordBytes + length!);
}

let index: ModuleIndex;
/** The URLs that `require` takes from their files. A program that reloads a module wants its present content. */
const reloaded = new Set<string>();

/**
 * From now on, only modules that the logs lack come from their files.
 * @param mayUseFiles whether to spare the thread of asynchronous hooks while no file has changed
 * @returns if it has spared that, a function that says whether a file has changed since
 */
export async function replay(
  logs: readonly Log[],
  mayUseFiles = false,
): Promise<(() => boolean) | undefined> {
  initialize(logs);
  replayCommonJs();
  Module.registerHooks?.({
    resolve: (specifier, context, next) => resolved(specifier, context) ?? next(specifier, context),
  });
  if (HAS_SYNC_HOOKS)
    return void Module.registerHooks!({
      load: (url, context, next) => loaded(url, context) ?? next(url, context),
    });
  const hasChanged = (): boolean =>
    index.keys('stamp').some((path) => index.get('stamp', path)!.value !== stampOf(path));
  // A second log is that of asynchronous hooks, and has no stamps.
  if (mayUseFiles && logs.length === 1 && !hasChanged()) return hasChanged;
  Module.register(import.meta.url, { data: logs });
  // `require` bypasses asynchronous hooks, but takes an ES module that is linked already.
  for (const url of index.keys('required')) await import(linkOnly(url)).catch(() => undefined);
  return undefined;
}

export function initialize(logs: readonly Log[]): void {
  index = new ModuleIndex(logs);
}

export const resolve: ResolveHook = (specifier, context, next) =>
  resolved(specifier, context) ?? next(specifier, context);

export const load: LoadHook = (url, context, next) => loaded(url, context) ?? next(url, context);

function resolved(specifier: string, context: ResolveHookContext): ResolveFnOutput | undefined {
  const recorded = index.get('url', importKey(specifier, context));
  if (recorded !== undefined) return { url: recorded.value, shortCircuit: true };
  const url = (specifier.startsWith('.') && URL.parse(specifier, context.parentURL)?.href) || specifier;
  return index.get('imported', url) && { url, shortCircuit: true };
}

function loaded(url: string, context: LoadHookContext): LoadFnOutput | undefined {
  if (isRequire(context) && reloaded.has(url)) return undefined;
  const names = isRequire(context) ? undefined : index.get('names', url);
  if (names !== undefined)
    return { format: 'module', source: facade(JSON.parse(names.value) as string[]), shortCircuit: true };
  const entry = index.get('source', url);
  // Node.js may transfer the bytes, so they are copied.
  return entry && { format: entry.value, source: new Uint8Array(entry.body), shortCircuit: true };
}

/** An ES module for a CommonJS module. Node.js would read its files to detect these names. */
function facade(names: readonly string[]): string {
  const exports = names.map((name, at) => {
    const quoted = JSON.stringify(name);
    const value = name === 'default' || name === 'module.exports' ? 'all' : `all[${quoted}]`;
    return `let _${at}; try { _${at} = ${value}; } catch {} export { _${at} as ${quoted} };`;
  });
  const all = `const all = process.getBuiltinModule('node:module')._load(import.meta.filename);`;
  return [all, ...exports].join('\n');
}

function replayCommonJs(): void {
  const { _extensions, _resolveFilename, prototype } = Module;
  const { _compile, load: loadFile } = prototype;
  /** The modules that are being loaded, each with the function that runs its recorded script. */
  const pending = new WeakMap<CommonJsModule, () => unknown>();
  Module._resolveFilename = function (...args) {
    const [request] = args;
    if (scriptAt(request) ?? index.get('addon', request)) return request;
    return index.get('path', requireKey(...args))?.value ?? _resolveFilename.apply(this, args);
  };
  // The node may have loaded a file that this process has not loaded yet.
  Module._cache = new Proxy(Module._cache, {
    deleteProperty(cache, path: string): boolean {
      if (existsSync(path)) reloaded.add(pathToFileURL(path).href);
      return delete cache[path];
    },
  });
  for (const extension of ['.js', '.json'] as const) {
    const handler = _extensions[extension];
    _extensions[extension] = (module, path) => {
      const run = pending.get(module);
      return run && (extension === '.json' || !existsSync(path)) ? run() : handler(module, path);
    };
  }
  prototype.load = function (path) {
    const url = pathToFileURL(path).href;
    const [script, addon] = [reloaded.has(url) ? undefined : scriptAt(path), replacedAddon(path)];
    if (addon !== undefined) {
      process.dlopen(this, addon);
      return void Object.assign(this, { filename: path, loaded: true });
    }
    if (script === undefined) return loadFile.call(this, path);
    const run = (): unknown => {
      pending.delete(this);
      const source = script.body.toString();
      if (script.value === 'json') return (this.exports = JSON.parse(source) as unknown);
      return _compile.call(this, source, path, script.value || undefined);
    };
    // Hooks in `require.extensions` may change the exports, so they run. Only the source that they compile is replaced.
    pending.set(this, (this._compile = run));
    try {
      loadFile.call(this, path);
    } catch (error) {
      if (!pending.has(this)) throw error;
      // A hook has failed on what an installation has left of the file.
      run();
      this.loaded = true;
    } finally {
      Reflect.deleteProperty(this, '_compile');
      reloaded.add(url);
    }
  };
}

/** The loader of ES modules runs some CommonJS itself, such as an imported `.cts`. Then only the hooks have seen it. */
function scriptAt(path: string): Entry | undefined {
  return isAbsolute(path)
    ? (index.get('script', path) ?? index.get('source', pathToFileURL(path).href))
    : undefined;
}

/** An addon that is still in place is loaded from there, where it finds the libraries beside it. */
function replacedAddon(path: string): string | undefined {
  const kept = index.get('addon', path)?.value;
  if (kept === undefined || process.permission?.has('fs.read', kept) === false || !existsSync(kept))
    return undefined;
  return statSync(kept).ino === statSync(path, { throwIfNoEntry: false })?.ino ? undefined : kept;
}
