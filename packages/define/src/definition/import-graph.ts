import { readFileSync, realpathSync, statSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { attempt } from '@coterie/contract';

/*
 * Finds the files that importing a module can load. Node.js does not list its ES modules, and resolves only for the
 * module that asks. So this follows each literal specifier, under all conditions. Finding too much does no harm.
 */

const SPECIFIER = /\b(?:from|import|require)\s*(?:\(\s*)?["'`]([^"'`\n]{1,300})["'`]/g;
const BARE = /^((?:@[^/]+\/)?[^/]+)(.*)$/;
const SUFFIXES = ['', '.js', '.json', '.node', '.ts', '/index.js', '/index.ts'];
const NOT_SCRIPT = /\.(json|node|wasm)$/;
/** Each release of these changes their package.json. */
const OWN_PACKAGE = /^(coterie$|@coterie\/)/;

interface Manifest {
  readonly name?: unknown;
  readonly main?: unknown;
  readonly exports?: unknown;
  readonly imports?: unknown;
}

/** @param read called once for each file; returns its text, with a character for each byte */
export function importGraph(modules: readonly string[], read: (path: string) => string | undefined): void {
  const graph = new ImportGraph(read);
  for (const url of modules) graph.addUrl(url);
  graph.follow();
}

class ImportGraph {
  private readonly files = new Set<string>();
  private readonly manifests = new Map<string, Manifest | undefined>();

  constructor(private readonly read: (path: string) => string | undefined) {}

  addUrl(url: string, base?: string): void {
    const path = attempt(() => fileURLToPath(new URL(url, base && pathToFileURL(base))));
    if (path === undefined || this.files.has(path)) return;
    // A loader of TypeScript maps `.js` to `.ts`.
    const candidates = [...SUFFIXES.map((suffix) => path + suffix), path.replace(/js$/, 'ts')];
    const found = candidates.find(isFile);
    if (found !== undefined) this.files.add(found);
  }

  follow(): void {
    for (const path of this.files) {
      const text = this.read(path);
      if (text === undefined || NOT_SCRIPT.test(path)) continue;
      const real = attempt(() => realpathSync.native(path)) ?? path;
      const specifiers = new Set(Array.from(text.matchAll(SPECIFIER), (match) => match[1]!));
      for (const specifier of specifiers) this.add(Buffer.from(specifier, 'latin1').toString(), real);
    }
  }

  private add(specifier: string, parent: string): void {
    if (/^(\.\.?(\/|$)|\/|file:)/.test(specifier)) return this.addUrl(specifier, parent);
    if (isBuiltin(specifier)) return;
    if (specifier.startsWith('#')) return this.addPrivate(specifier, parent);
    const [, name, subpath] = BARE.exec(specifier) ?? [];
    if (name === undefined) return;
    const installed = foldersAbove(parent)
      .map((folder) => join(folder, 'node_modules', name, 'package.json'))
      .find((path) => this.manifest(path) !== undefined);
    // Otherwise a package may import itself by its name.
    const path = installed ?? manifestAbove(parent);
    if (path !== undefined && (path === installed || nameIn(path) === name))
      this.addExport(path, name, `.${subpath}`);
  }

  private addPrivate(specifier: string, parent: string): void {
    const path = manifestAbove(parent);
    for (const target of targetsOf(path && this.manifest(path)?.imports, specifier))
      if (!target.startsWith('#')) this.add(target, path!);
  }

  /** The paths keep their symbolic links, which a package manager points to another version. */
  private addExport(path: string, name: string, subpath: string): void {
    const { exports, main = 'index.js' } = this.manifest(path) ?? {};
    if (OWN_PACKAGE.test(name)) return;
    const hasSubpaths = Object.keys(exports ?? {}).some((key) => key.startsWith('.'));
    const targets =
      exports === undefined
        ? leavesOf(subpath === '.' ? main : subpath)
        : targetsOf(hasSubpaths ? exports : { '.': exports }, subpath);
    for (const target of targets) this.addUrl(target, path);
  }

  private manifest(path: string): Manifest | undefined {
    if (!this.manifests.has(path)) {
      const text = isFile(path) ? this.read(path) : undefined;
      this.manifests.set(path, text === undefined ? undefined : parsed(text));
    }
    return this.manifests.get(path);
  }
}

/** The targets of a key in `exports` or `imports`. */
function targetsOf(map: unknown, wanted: string): string[] {
  return Object.entries(map ?? {}).flatMap(([key, value]) => {
    const [head = '', tail] = key.split('*');
    if (tail === undefined) return key === wanted ? leavesOf(value) : [];
    if (!wanted.startsWith(head) || !wanted.endsWith(tail)) return [];
    const match = wanted.slice(head.length, wanted.length - tail.length);
    return leavesOf(value).map((target) => target.replaceAll('*', match));
  });
}

function leavesOf(value: unknown): string[] {
  if (typeof value === 'string') return [value];
  return Object.entries(value ?? {}).flatMap(([key, inner]) => (key === 'types' ? [] : leavesOf(inner)));
}

function parsed(text: string): Manifest {
  return { ...attempt(() => JSON.parse(Buffer.from(text, 'latin1').toString()) as Manifest) };
}

function manifestAbove(path: string): string | undefined {
  return foldersAbove(path)
    .map((folder) => join(folder, 'package.json'))
    .find(isFile);
}

function nameIn(manifest: string): unknown {
  return attempt(() => parsed(readFileSync(manifest, 'latin1')).name);
}

function foldersAbove(path: string): string[] {
  const folder = dirname(path);
  return folder === path ? [] : [folder, ...foldersAbove(folder)];
}

function isFile(path: string): boolean {
  return attempt(() => statSync(path, { throwIfNoEntry: false })?.isFile()) === true;
}
