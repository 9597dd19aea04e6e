import { attempt } from '../diagnostics/attempt.js';
import { checkOptions, wrongArgument } from '../portable/check-argument.js';
import type { DaemonOptions } from './connect.js';

/**
 * Checks the argument of a client's `connect`. Without this check, a string or the promise of a member would select the
 * default daemon, which may belong to another cluster.
 * @throws TypeError COTERIE_E_ARGUMENT
 */
export function checkDaemonOptions<T extends DaemonOptions>(options: T): T {
  return checkOptions<DaemonOptions>(options, { path: 'string', runDir: 'string', wait: 'number' }) as T;
}

/**
 * Returns the bytes that a caller means: a string as UTF-8, the memory of a typed array, a DataView or an ArrayBuffer,
 * or the items of an array of bytes.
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
