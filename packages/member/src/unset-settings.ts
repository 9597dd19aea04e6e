import type { Settings } from './options.js';
import { refused } from './refused.js';

/**
 * Refuses a setting whose value is undefined or null. Using the default instead would change that setting for all
 * replicas, although it is only missing from the environment of this one.
 * @param path the option that contains these settings
 * @throws CoterieError COTERIE_E_MEMBER_OPTIONS
 */
export function refuseUnsetSettings(settings: Settings, path: string): void {
  for (const [name, value] of Object.entries(settings)) {
    if (value === undefined || value === null)
      throw refused(
        `${path}.${name} is ${String(value)} (is an environment variable unset?). Give it a value, or omit it to use its default`,
      );
    if (typeof value === 'object') refuseUnsetSettings(value as unknown as Settings, `${path}.${name}`);
  }
}
