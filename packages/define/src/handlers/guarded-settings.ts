import type { SettingValues } from '../definition/spec.js';
import type { Version } from '../definition/version.js';

/**
 * Returns the settings for a handler that is not an action. Its node does not replicate the secrets, so the handler
 * could only get their defaults, and would check a signature with an empty key.
 * @param isRunning false once the handler has returned. Its caller may receive this very object as the result.
 */
export function withoutSecrets(
  values: SettingValues,
  version: Version,
  isRunning = () => true,
): SettingValues {
  const settings = { ...values };
  // A setting is secret for the node if any version of the code says so.
  for (let each: Version | undefined = version; each !== undefined; each = each.earlier)
    for (const key of each.spec.secrets ?? [])
      Object.defineProperty(settings, key, {
        configurable: true,
        enumerable: false,
        get() {
          if (isRunning()) throw new TypeError(`the setting ${key} is secret, so only an action can read it`);
        },
      });
  return settings;
}
