/**
 * Module hooks that give each planted bug a graph of modules of its own, so that one process can try many. A module
 * that is known not to import the bug's file, even indirectly, is shared: loading is most of the cost of a bug.
 */
import Module, { type LoadFnOutput, type ResolveFnOutput } from 'node:module';
import { ROOT_URL } from '@coterie/test-support';
import { findBug } from './bugs.js';
import { plant } from './patch.js';

/** Node.js 20 has only asynchronous hooks. */
type Hook<Output> = (
  name: string,
  context: { readonly parentURL?: string | undefined },
  next: (name: string, context: object) => Output | Promise<Output>,
) => Output | Promise<Output>;

const SUFFIX = '?planted=';

/** What each module of the project has imported so far, by specifier. */
const imports = new Map<string, Map<string, ResolveFnOutput>>();
const sharedByBug = new Map<string, ReadonlySet<string>>();
let isRegistered = false;

/** Imports a module with a bug planted in it or in what it imports. Await one import before the next. */
export function importPlanted(module: string, bug: string): Promise<unknown> {
  if (!isRegistered) {
    const { registerHooks } = Module as { registerHooks?: (hooks: object) => void };
    if (registerHooks === undefined) Module.register(import.meta.url);
    else registerHooks({ resolve, load });
    isRegistered = true;
  }
  return import(module + SUFFIX + bug);
}

export const resolve: Hook<ResolveFnOutput> = (specifier, context, next) => {
  const [parent = '', bug] = context.parentURL?.split(SUFFIX) ?? [];
  if (bug === undefined) return next(specifier, context);
  if (!sharedByBug.has(bug)) sharedByBug.set(bug, unaffectedBy(bug));
  const known = imports.get(parent) ?? new Map<string, ResolveFnOutput>();
  imports.set(parent, known);
  return andThen(known.get(specifier) ?? next(specifier, context), (resolved) => {
    known.set(specifier, resolved);
    const { url } = resolved;
    const isOwn = url.startsWith(ROOT_URL.href) && !url.includes('/node_modules/');
    const isCopied = isOwn && !sharedByBug.get(bug)!.has(url);
    return { ...resolved, url: isCopied ? url + SUFFIX + bug : url, shortCircuit: true };
  });
};

export const load: Hook<LoadFnOutput> = (url, context, next) =>
  andThen(next(url, context), (loaded) => {
    const [file = '', bug] = url.split(SUFFIX);
    if (bug === undefined || file !== fileOf(bug)) return loaded;
    return { ...loaded, source: plant(findBug(bug), String(loaded.source)) };
  });

function unaffectedBy(bug: string): Set<string> {
  const edges = [...imports].flatMap(([from, all]) =>
    [...all.values()].map(({ url }) => ({ from, to: url })),
  );
  const affected = new Set([fileOf(bug)]);
  for (const module of affected) for (const { from, to } of edges) if (to === module) affected.add(from);
  return new Set(edges.map(({ to }) => to).filter((module) => !affected.has(module)));
}

function fileOf(bug: string): string {
  return new URL(`packages/${findBug(bug).file}`, ROOT_URL).href;
}

function andThen<T>(value: T | Promise<T>, use: (value: T) => T): T | Promise<T> {
  return value instanceof Promise ? value.then(use) : use(value);
}
