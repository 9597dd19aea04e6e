import { type Config, CoterieError } from '@coterie/contract';
import type { SettingValues } from '../definition/spec.js';

/** The settings that this node proposes. They are replicated and stored, so the secrets are not among them. */
export function sharedSettings({ section, secretKeys = [] }: Config): SettingValues {
  if (secretKeys.length === 0) return section as SettingValues;
  return Object.fromEntries(
    Object.entries(section).filter(([key]) => !secretKeys.includes(key)),
  ) as SettingValues;
}

/** The secrets of this node, which only its actions get. */
export function secretSettings({ section, secretKeys = [] }: Config): SettingValues {
  return Object.fromEntries(secretKeys.map((key) => [key, section[key]])) as SettingValues;
}

/** @throws CoterieError if the node takes a secret for an ordinary setting, because the package's schema is outdated */
export function checkSecrets(
  engine: string,
  secrets: readonly string[],
  { section, secretKeys }: Config,
): void {
  const exposed = secrets.find((key) => Object.hasOwn(section, key) && !secretKeys?.includes(key));
  if (exposed === undefined) return;
  throw new CoterieError(
    'COTERIE_E_CONFIG_VALUE',
    `${engine}.${exposed} is secret, but the schema of its package does not say so: run "coterie generate manifest"`,
  );
}
