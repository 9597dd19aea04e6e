import { CoterieError, type DatabaseValue } from '@coterie/sdk';
import { encodeValue } from '@coterie/sdk/client';
import { codecOf, valueFromBytes, valueToBytes } from './value-bytes.js';

/** Encodes the value of `key` for the daemon. @throws TypeError for a number that its type cannot hold */
export function written(stored: DatabaseValue | undefined, key: string): Uint8Array {
  const codec = stored && codecOf(stored.type);
  const value = stored?.value;
  const numeric = typeof value === 'number' || typeof value === 'bigint';
  return codec && numeric ? encodeValue(codec, value, key) : valueToBytes(stored);
}

/** Decodes the value of `key` from the daemon. @throws CoterieError COTERIE_E_CLIENT_PROTOCOL if it is invalid */
export function read(type: number, bytes: Uint8Array, key: string): DatabaseValue {
  const value = valueFromBytes(type, bytes);
  if (value) return value;
  throw new CoterieError(
    'COTERIE_E_CLIENT_PROTOCOL',
    `the daemon sent an invalid value of type ${type} for ${key}`,
  );
}
