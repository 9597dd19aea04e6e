import { value, type DatabaseValue } from '@coterie/sdk';

/**
 * The configuration sets a key with this prefix for each section that no plugin of this node has. The prefix is followed
 * by the first characters of the section's name, or of a whole key.
 */
const MARKS = 'runtime.config.unowned.';
const NAME_CHARS = 200;

/** What a read-only user receives in place of a value that may be a secret. It tells neither its type nor its length. */
export const MASK: DatabaseValue = value.string('(redacted)');

/** Returns whether the key is in a section of corosync.conf that no plugin of this node has. */
export function isUnowned(key: string, keys: { get(key: string): unknown }): boolean {
  const names = [key.split('.', 1)[0]!, key];
  return names.some((name) => keys.get(MARKS + name.slice(0, NAME_CHARS)) !== undefined);
}
