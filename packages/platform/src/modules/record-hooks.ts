/** The module hooks that record. The asynchronous ones run in a thread of Node.js, which has a log of its own. */
import type { LoadFnOutput, LoadHook, ResolveFnOutput, ResolveHook } from 'node:module';
import { ModuleLog } from './log.js';
import { importKey, isRequire, type Importer } from './replay.js';

export function recordResolved(
  log: ModuleLog,
  specifier: string,
  context: Importer,
  found: ResolveFnOutput,
): ResolveFnOutput {
  const { url } = found;
  const { parentURL = '' } = context;
  if (!url.startsWith('file:')) return found;
  if (!isRequire(context)) log.add('imported', url, '');
  // Most imports name their file, and need no entry.
  const isLiteral =
    url === specifier || (specifier.startsWith('.') && URL.parse(specifier, parentURL)?.href === url);
  if (!isLiteral) log.add('url', importKey(specifier, context), url);
  return found;
}

export function recordLoaded(log: ModuleLog, url: string, loaded: LoadFnOutput): LoadFnOutput {
  const { format, source = null } = loaded;
  if (url.startsWith('file:') && format && source !== null) log.add('source', url, format, source);
  return loaded;
}

let own: ModuleLog;

export function initialize(memory: SharedArrayBuffer): void {
  own = new ModuleLog(memory);
}

export const resolve: ResolveHook = async (specifier, context, next) =>
  recordResolved(own, specifier, { ...context }, await next(specifier, context));

export const load: LoadHook = async (url, context, next) => recordLoaded(own, url, await next(url, context));
