import { createHmac } from 'node:crypto';
import type { Protection } from '@coterie/contract';
import type { Configuration } from '../configuration.js';

/** This many hexadecimal digits tell two keys apart, and many wrong guesses at a key have the same ones. */
const DIGITS = 8;

/** Describes how a node with this configuration protects its packets. Returns undefined if its transport cannot. */
export function protectionOf(
  { transportSettings: { encryption }, key }: Pick<Configuration, 'transportSettings' | 'key'>,
  challenge: string,
): Protection | undefined {
  if (encryption === undefined) return undefined;
  if (key === undefined) return { method: 'none', fingerprint: '' };
  const bytes = key.copy();
  const digest = createHmac('sha256', bytes).update(`coterie key ${challenge}`).digest('hex');
  bytes.fill(0);
  return { method: `${encryption.cipher}/${encryption.hash}`, fingerprint: digest.slice(0, DIGITS) };
}
