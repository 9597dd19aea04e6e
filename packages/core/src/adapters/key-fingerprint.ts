import { protectionOf, type Configuration } from '@coterie/config';

/** Has the fingerprint of the key in use, for `coterie doctor`. */
export const KEY_FINGERPRINT = 'runtime.ring.key_fingerprint';

/** Eight hexadecimal digits. Undefined: there is no key. */
export function keyFingerprint(configuration: Configuration): string | undefined {
  return protectionOf(configuration, KEY_FINGERPRINT)?.fingerprint || undefined;
}
