import { declarationsOf, type Installed } from '@coterie/config';
import { value, type DatabaseValue } from '@coterie/contract';

/**
 * Returns a key `runtime.settings.<section>` for each section of a plugin, with the names of its settings. `coterie db
 * set` refuses these names, because plugins read their settings from the configuration.
 */
export function declaredSettingKeys(installed: Installed): [string, DatabaseValue][] {
  return Array.from(declarationsOf(installed).pluginSchemas, ([section, { properties }]) => [
    `runtime.settings.${section}`,
    value.string(Object.keys(properties ?? {}).join(' ')),
  ]);
}
