import { isUint8Array } from 'node:util/types';
import { described } from '../portable/check-argument.js';
import { invalidArgument } from '../portable/invalid-argument.js';
import type { Codec } from './codec.js';
import { type Field, Fault, within } from './field.js';

/**
 * Encodes a value after checking that it can be decoded unchanged. For example, the check rejects -1 for a `u32`, and
 * JSON that violates its schema. `Codec.encode` does not perform this check.
 * @param what the name of the value, for the error message
 * @throws TypeError if the value fails the check. Errors that the codec throws are passed on.
 */
export function encodeValue<T>(codec: Codec<T>, value: T, what: string): Uint8Array {
  const fault = faultOf(codec, value);
  if (fault !== undefined) throw invalidValue(what, fault.toString());
  const bytes = new Uint8Array(codec.size(value));
  const view = new DataView(bytes.buffer);
  codec.encode(value, view, 0);
  if ((codec as Field<T>).check !== undefined) return bytes;
  // A codec of the program can only be asked whether it reads what it has written.
  const decoded = codec.decode(view, 0, bytes.length);
  if (!decoded.ok) throw invalidValue(what, decoded.reason);
  return bytes;
}

/** Creates the error for a value or an option that a client rejects before it has sent anything. */
export function invalidValue(what: string, reason: string): TypeError {
  return Object.assign(invalidArgument(`${what}: ${reason}`), { mayHaveTakenEffect: false });
}

export function faultOf<T>(codec: Codec<T>, value: unknown): Fault | undefined {
  return (codec as Field<T>).check?.(value);
}

export function expected(what: string, value: unknown): Fault {
  return new Fault(`expected ${what}, got ${described(value)}`);
}

export function checkBytes(value: unknown): Fault | undefined {
  return isUint8Array(value) ? undefined : expected('a Uint8Array', value);
}

export function checkText(value: unknown): Fault | undefined {
  return typeof value === 'string' ? undefined : expected('a string', value);
}

export function checkItems<T>(item: Codec<T>, values: unknown): Fault | undefined {
  if (!Array.isArray(values) && !ArrayBuffer.isView(values)) return expected('an array', values);
  const items = values as ArrayLike<unknown>;
  for (let i = 0; i < items.length; i++) {
    const fault = faultOf(item, items[i]);
    if (fault !== undefined) return within(fault, `[${i}]`);
  }
  return undefined;
}
