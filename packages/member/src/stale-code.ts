import { isEngineDefinition, type EngineDescription } from '@coterie/sdk/define';
import type { MemberConfiguration } from './configuration.js';
import { engineDigest, handlersOf } from './engine-digest.js';
import type { Log } from './log.js';

/**
 * A development server evaluates an edited module again, but the member keeps the code with which it started. The
 * member notices such a reload when the program passes it a new definition of an engine.
 *
 * @param joined the `engines` of `join`
 * @returns a function that takes each definition that the program uses, and warns if the code has changed
 */
export function staleCodeCheck(
  configuration: MemberConfiguration,
  joined: readonly unknown[],
  log: Log,
): (engine: EngineDescription) => void {
  const digestAtStart = engineDigest(configuration);
  /** For each version of an engine, the handlers that each file had when the program first used it. */
  const firstHandlers = new Map<string, Map<string | undefined, string>>();

  /**
   * Two bundles may spell the same source differently, so a definition is compared only with that of its own file.
   * Turbopack, however, names a reloaded module after any one of its chunks, and appends a query. Such a definition is
   * compared with those of all files.
   */
  function hasOtherHandlers(engine: unknown): boolean {
    if (!isEngineDefinition(engine)) return false;
    const version = `${engine.name} ${engine.wire.max}`;
    const byFile = firstHandlers.get(version) ?? new Map<string | undefined, string>();
    const [file, query] = engine.module?.split('?') ?? [];
    const handlers = handlersOf(engine).join();
    if (query !== undefined && byFile.size > 0) return ![...byFile.values()].includes(handlers);
    if (!byFile.has(file)) firstHandlers.set(version, byFile.set(file, handlers));
    return byFile.get(file) !== handlers;
  }

  joined.forEach(hasOtherHandlers);
  return (engine) => {
    if (joined.includes(engine)) return;
    if (hasOtherHandlers(engine) || engineDigest(configuration) !== digestAtStart)
      log(
        'warn',
        `COTERIE_W_MEMBER_CODE: the program uses a new definition of ${engine.name}, but the member still runs the earlier code of its engines. Restart the process.`,
      );
  };
}
