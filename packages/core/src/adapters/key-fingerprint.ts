import { protectionOf, type Configuration } from '@coterie/config';

/** The database key with the fingerprint of the key in use, for `coterie doctor`. */
export const KEY_FINGERPRINT = 'runtime.ring.key_fingerprint';

/** Returns eight hexadecimal digits, or undefined if there is no key. */
export function keyFingerprint(configuration: Configuration): string | undefined {
  return protectionOf(configuration, KEY_FINGERPRINT)?.fingerprint || undefined;
}
