/**
 * Records ES modules just after their import, where Node.js has no synchronous hooks. Its asynchronous ones would cost
 * each node a thread, and miss what was loaded before them or by `require`.
 */
import { readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parse } from 'es-module-lexer/js';
import { moduleResolve } from 'import-meta-resolve';
import type { ModuleLog } from './log.js';
import { recordResolved } from './record-hooks.js';
import { Module, stampOf, type ModuleIndex } from './replay.js';

const PACKAGE_NAME = /^(?:@[^/]+\/)?[^/]+/;

export class ModuleScan {
  private readonly visited = new Set<string>();
  private readonly stamped = new Set<string>();
  private readonly resolved = new Map<string, string | undefined>();
  private readonly conditions = ['node', 'import', 'module-sync', 'node-addons'];

  /** @param flags those of Node.js */
  constructor(
    private readonly log: ModuleLog,
    private readonly index: ModuleIndex,
    private readonly flags: string,
  ) {
    for (const [, name] of flags.matchAll(/(?:^|\s)(?:-C|--conditions)[=\s]+"?([^\s"]+)/g))
      this.conditions.push(name!);
  }

  /** Follows the imports of these modules, and of all that the record names. */
  run(roots: readonly string[]): void {
    const { index, visited } = this;
    const loaded = new Set([
      ...roots.map((url) => this.resolve(url, import.meta.url)),
      ...index.keys('required'),
    ]);
    const lazy = new Set<string | undefined>(index.keys('imported'));
    for (const urls of [loaded, lazy])
      for (const url of urls) {
        if (url === undefined || visited.has(url) || index.get('source', url)) continue;
        visited.add(url);
        for (const { specifier, type } of this.read(url, urls === loaded))
          if (specifier && !isBuiltin(specifier))
            (type === 'dynamic' ? lazy : urls).add(this.resolve(specifier, url));
      }
    for (const path of index.keys('script')) this.stamp(path);
  }

  /** Records a module unless it is CommonJS, and returns its imports. */
  private read(url: string, isLoaded: boolean): ReturnType<typeof parse>[0] {
    const path = fileURLToPath(url);
    const isJson = path.endsWith('.json');
    this.stamp(path);
    if (!isJson && Module._cache[path] && !this.index.get('required', url)) return [];
    try {
      const source = readFileSync(path, 'utf8');
      if (isJson) this.log.add('source', url, 'json', source);
      if (!/\.m?[jt]s$/.test(path)) return [];
      const [imports, , , hasModuleSyntax] = parse(source);
      // It may be CommonJS that has yet to be loaded.
      if (!hasModuleSyntax && !isLoaded) return [];
      this.log.add('source', url, path.endsWith('ts') ? 'module-typescript' : 'module', source);
      this.log.add('imported', url, '');
      return imports;
    } catch {
      // Whoever imports it gets the error.
      return [];
    }
  }

  private resolve(specifier: string, parentURL: string): string | undefined {
    const { conditions, resolved } = this;
    const key = specifier.startsWith('.')
      ? new URL(specifier, parentURL).href
      : `${dirname(parentURL)} ${specifier}`;
    if (!resolved.has(key)) resolved.set(key, this.search(specifier, parentURL));
    const url = resolved.get(key);
    if (url !== undefined) recordResolved(this.log, specifier, { conditions, parentURL }, { url });
    return url;
  }

  private search(specifier: string, parentURL: string): string | undefined {
    try {
      const keepsLinks = /--preserve-symlinks(?!-)/.test(this.flags);
      const url = moduleResolve(specifier, new URL(parentURL), new Set(this.conditions), keepsLinks);
      if (url.protocol !== 'file:') return undefined;
      // The result depends on these too, which may be links or be absent.
      if (/^(\.|\/|file:)/.test(specifier)) this.stamp(fileURLToPath(new URL(specifier, parentURL)));
      else
        for (const folder of Module._nodeModulePaths(dirname(fileURLToPath(parentURL))))
          for (const name of ['..', PACKAGE_NAME.exec(specifier)![0]])
            this.stamp(join(folder, name, 'package.json'));
      return url.href;
    } catch {
      // An optional dependency may be missing.
      return undefined;
    }
  }

  private stamp(path: string): void {
    if (!this.stamped.has(path)) this.log.add('stamp', path, stampOf(path));
    this.stamped.add(path);
  }
}
