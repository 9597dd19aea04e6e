import type { Database, Logger } from '@coterie/contract';
import type { Configuration } from './configuration.js';
import { retune } from './runtime-keys.js';

/** Every reload changes this key. */
const RELOAD = 'config.totemconfig_reload_in_progress';

/**
 * Puts changes that clients make below `totem.` into force (totem_change_notify in totemconfig.c). The changes of a
 * reload are in force already.
 */
export function followTiming(
  database: Database,
  configuration: () => Configuration,
  log: Logger,
  apply: (configuration: Configuration) => void,
): void {
  database.onChange(['totem.', RELOAD], (keys) => {
    if (keys.has(RELOAD)) return;
    const result = retune(configuration(), database);
    if ('faults' in result) {
      log.error(`the change of ${[...keys].join(', ')} has no effect: ${result.faults.join(' ')}`);
      return;
    }
    for (const [name, held] of result.keys) database.set(name, held);
    apply(result.configuration);
  });
}
