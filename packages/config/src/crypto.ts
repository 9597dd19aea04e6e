import type { Encryption } from '@coterie/contract';
import type { ChosenTransport } from './capabilities.js';
import { DEFAULT_TRANSPORT } from './compatibility.js';
import type { TotemSection } from './totem-section.js';

/** The settings that decide how packets are protected. */
export type CryptoEntries = Pick<TotemSection, 'secauth' | 'crypto_cipher' | 'crypto_hash'>;

/**
 * `secauth: on` means aes256 and sha256, unless the other two settings say something else (totem_get_crypto in
 * totemconfig.c).
 */
export function cryptoOf({ secauth, crypto_cipher: cipher, crypto_hash: hash }: CryptoEntries): Encryption {
  const on = secauth === 'on';
  // corosync has two names for each cipher.
  const short = cipher?.replace(/^aes-(\d+)-cbc$/, 'aes$1') as Encryption['cipher'] | undefined;
  return { cipher: short ?? (on ? 'aes256' : 'none'), hash: hash ?? (on ? 'sha256' : 'none') };
}

/** Returns whether packets are encrypted or authenticated. */
export function needsKey({ cipher, hash }: Encryption): boolean {
  return cipher !== 'none' || hash !== 'none';
}

/**
 * Returns whether the releases of corosync disagree about these settings. Without a cipher, 3.1 does not encrypt,
 * whereas the default build of 3.2 uses aes256. That build runs only knet, and refuses `crypto_hash: none`.
 */
export function leavesCipherOpen(entries: CryptoEntries, { name, encryption }: ChosenTransport): boolean {
  const { secauth, crypto_cipher: cipher, crypto_hash: hash } = entries;
  return name === DEFAULT_TRANSPORT && !!encryption && (secauth ?? cipher) === undefined && hash !== 'none';
}
