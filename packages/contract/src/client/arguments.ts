import { attempt } from '../diagnostics/attempt.js';
import { wrongArgument } from '../portable/check-argument.js';

/**
 * Converts an argument to bytes. A string is encoded as UTF-8. A typed array, a DataView or an ArrayBuffer yields its
 * underlying memory, and an array of byte values yields its items.
 * @throws TypeError COTERIE_E_ARGUMENT for any other value
 */
export function bytesFrom(name: string, value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return value;
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  const bytes = attempt(() => Buffer.from(value as string));
  // `Buffer.from` accepts every object with a length, and silently changes the items that are not bytes.
  const isList = typeof value === 'object' && value !== null && 'length' in value;
  const items = value as ArrayLike<unknown>;
  if (bytes && (!isList || (bytes.length === items.length && bytes.every((byte, at) => byte === items[at]))))
    return bytes;
  throw wrongArgument(name, 'a string or bytes', value);
}
