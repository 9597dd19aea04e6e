import { isAbsolute } from 'node:path';
import { pathToFileURL } from 'node:url';

const MAX_CALLERS = 10;
/** Bun's names for the files of its `require`, and of built-in functions such as `map`. */
const BUN_LOADER = '[native code]';
const BUN_BUILT_IN = '[unknown]';

/**
 * Returns the URLs of the modules whose code led to the current call of the function `below`, starting with its direct
 * caller. The runtime's own code is excluded.
 */
export function callingModules(below: (...args: never[]) => unknown): string[] {
  const { prepareStackTrace, stackTraceLimit } = Error;
  try {
    Object.assign(Error, {
      prepareStackTrace: (_: Error, sites: unknown) => sites,
      stackTraceLimit: MAX_CALLERS,
    });
    const trace: { stack?: NodeJS.CallSite[] } = {};
    Error.captureStackTrace(trace, below);
    const files = (trace.stack ?? []).map((site) => (site.isAsync() ? 'node:' : fileOf(site)));
    // The frames below one of the runtime's belong to whoever has loaded the module.
    const end = files.findIndex((file) => file.startsWith('node:') || file === BUN_LOADER);
    const own = files
      .slice(0, end < 0 ? undefined : end)
      .filter((file) => file !== '' && file !== BUN_BUILT_IN);
    return [...new Set(own.map((file) => (isAbsolute(file) ? pathToFileURL(file).href : file)))];
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  }
}

/** The development server of Vite evaluates each module as text, and names its file only in a `sourceURL` comment. */
function fileOf(site: NodeJS.CallSite): string {
  return site.getFileName() ?? site.getScriptNameOrSourceURL() ?? '';
}
