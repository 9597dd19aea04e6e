import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from '@coterie/test-support';

/** For each entry point, the names that it exports, separated by spaces. */
export type Exports = Record<string, { readonly values: string; readonly types: string }>;

export interface EntryPoint {
  /** As programs import it. */
  readonly name: string;
  readonly module: string;
}

interface PackageJson {
  readonly name: string;
  readonly exports?: Record<string, string | { readonly default?: string }>;
}

/** What this file needs of TypeScript 6, the last version with a compiler API. */
interface Compiler {
  createProgram(
    files: readonly string[],
    options: object,
  ): {
    getSourceFile(file: string): unknown;
    getTypeChecker(): {
      getSymbolAtLocation(node: unknown): unknown;
      getExportsOfModule(symbol: unknown): { readonly name: string }[];
    };
  };
  readonly ModuleKind: { readonly NodeNext: number };
}

export const names = (list = ''): string[] => list.match(/\S+/g) ?? [];

/** The compiled module for an entry point. Its declarations are beside it. */
export const unbundled = (module: string): string => module.replace('/dist/bundle/', '/dist/');

/** The entry points of the root package and of all others in a built checkout. */
export function entryPoints(root: string): EntryPoint[] {
  const folders = [root, ...readdirSync(join(root, 'packages')).map((name) => join(root, 'packages', name))];
  return folders.flatMap((folder) => {
    const { name, exports = {} } = JSON.parse(
      readFileSync(join(folder, 'package.json'), 'utf8'),
    ) as PackageJson;
    return Object.entries(exports).flatMap(([point, target]) => {
      const file = typeof target === 'string' ? target : target.default;
      return file?.endsWith('.js') ? expand({ name: join(name, point), module: join(folder, file) }) : [];
    });
  });
}

function expand({ name, module }: EntryPoint): EntryPoint[] {
  if (!name.endsWith('*')) return [{ name, module }];
  return readdirSync(dirname(module))
    .flatMap((file) => /^(?!index\.)(.*)\.js$/.exec(file)?.[1] ?? [])
    .map((stem) => ({ name: name.replace('*', stem), module: module.replace('*', stem) }));
}

export async function exportsOf(root: string): Promise<Exports> {
  const ts = createRequire(join(ROOT, 'docs/tools/'))('typescript') as Compiler;
  const entries = entryPoints(root);
  const declarations = (module: string): string => unbundled(module).replace(/\.js$/, '.d.ts');
  const files = entries.map(({ module }) => declarations(module)).filter((file) => existsSync(file));
  const program = ts.createProgram(files, { module: ts.ModuleKind.NodeNext, types: [] });
  const checker = program.getTypeChecker();
  const found: Exports = {};
  for (const { name, module } of entries) {
    const values = Object.keys((await import(pathToFileURL(module).href)) as object);
    const source = program.getSourceFile(declarations(module));
    const symbol = source && checker.getSymbolAtLocation(source);
    const declared = symbol ? checker.getExportsOfModule(symbol).map((each) => each.name) : [];
    const types = declared.filter((each) => !values.includes(each));
    found[name] = { values: values.sort().join(' '), types: types.sort().join(' ') };
  }
  return found;
}

/** The entry points and names that none of the `earlier` releases had. */
export function added(now: Exports, earlier: readonly Exports[]): Exports {
  const entries = Object.entries(now).flatMap(([entry, lists]) => {
    const isNew = (kind: 'values' | 'types'): string => {
      const known = new Set(earlier.flatMap((each) => names(each[entry]?.[kind])));
      return names(lists[kind])
        .filter((name) => !known.has(name))
        .join(' ');
    };
    const [values, types] = [isNew('values'), isNew('types')];
    const isKnown = values + types === '' && earlier.some((each) => entry in each);
    return isKnown ? [] : [[entry, { values, types }] as const];
  });
  return Object.fromEntries(entries);
}
