/* Decides which objects can be copied between a node and the process of its actions. */
import { types } from 'node:util';
import { hasOwnClass } from './base-classes.js';
import { cannotPass, classNameOf, isError, packKey } from './packed.js';
import type { Position } from './packer.js';

/** Describes an object of an action whose copy would behave differently. Returns undefined for data. */
export function lossOf(value: object): string | undefined {
  if (hasOwnClass(value)) return `an instance of ${classNameOf(value)}`;
  if (classNameOf(value) !== undefined) return undefined;
  const key = Object.getOwnPropertySymbols(value).find(
    (each) => packKey(each) === undefined && Object.prototype.propertyIsEnumerable.call(value, each),
  );
  return key && `an object with the key ${String(key)}`;
}

export function refuseLoss(value: object, { inReport }: Position): undefined {
  const loss = inReport ? undefined : lossOf(value);
  if (loss !== undefined) throw cannotPass(loss);
}

/** Whether an object of the node has state or behaviour, so that an action gets a proxy and no copy. */
export function staysInNode(value: object, { inCollection }: Position): boolean {
  if ([Array.isArray, types.isMap, types.isSet, types.isDate].some((is) => is(value))) return false;
  if (isError(value) || value instanceof URL) return false;
  if (classNameOf(value) !== undefined) return true;
  const fields = Object.getOwnPropertyDescriptors(value);
  const keys = Reflect.ownKeys(fields) as string[];
  // A `Counter` is such a cell, which its user assigns to. In a collection, anything but a number is a row.
  const isCell =
    keys.length === 1 && keys[0] === 'value' && (!inCollection || typeof fields['value']!.value === 'number');
  return isCell || keys.some((key) => !('value' in fields[key]!) || typeof fields[key].value === 'function');
}
