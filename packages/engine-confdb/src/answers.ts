import { isUint8Array } from 'node:util/types';
import { CoterieError, CsError, ValueType, type DatabaseValue } from '@coterie/sdk';
import { ServiceError, bytesFrom, encodeValue, isAnswer } from '@coterie/sdk/client';
import { checkArgument, wrongArgument } from '@coterie/sdk/portable';
import { codecOf, valueFromBytes, valueToBytes } from './value-bytes.js';

const TYPED_VALUE = "a value with a type, such as value.string('on') or value.u32(5) of coterie/sdk";

export const NEEDS_PROVIDER =
  'the cluster map needs a quorum provider, because the nodelist has several nodes: add a section "quorum" with "provider: corosync_votequorum" to corosync.conf, and restart the nodes';

/**
 * Encodes a value for the daemon. The type is never guessed, because the readers of a key rely on it.
 * @param what names the argument in a message
 * @throws TypeError for a value that has no type, or does not fit its type
 */
export function written(stored: DatabaseValue, what: string): Uint8Array {
  if (typeof stored?.type !== 'number') throw wrongArgument(what, TYPED_VALUE, stored);
  const { type, value } = stored;
  if (isUint8Array(value) || type === ValueType.binary) return bytesFrom(what, value);
  const codec = codecOf(type);
  if (codec) return encodeValue(codec, typeof value === 'boolean' ? Number(value) : (value as number), what);
  checkArgument(what, value, 'string');
  return valueToBytes(stored);
}

/**
 * Explains NAME_TOO_LONG, which is the answer for every invalid key, also for one that is too short, and
 * NOT_SUPPORTED for a key of the cluster map.
 */
export function explainKey(key: string, error: unknown): never {
  if (isAnswer(error, CsError.NOT_SUPPORTED) && key.startsWith('cluster.'))
    throw new ServiceError('COTERIE_E_CLIENT_REQUEST', CsError.NOT_SUPPORTED, `${key}: ${NEEDS_PROVIDER}`);
  if (!isAnswer(error, CsError.NAME_TOO_LONG)) throw error;
  const rule = 'a key has 3 to 255 characters of A-Z a-z 0-9 . _ - / :';
  throw new ServiceError(
    'COTERIE_E_CLIENT_REQUEST',
    CsError.NAME_TOO_LONG,
    `the key ${JSON.stringify(key)} is invalid (${rule})`,
  );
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
