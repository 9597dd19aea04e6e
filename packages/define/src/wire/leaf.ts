import { types } from 'node:util';
import { notPlainData } from '@coterie/contract/portable';
import { prototypeOf } from './prototype.js';

const containers = new Set<unknown>([Object.prototype, Array.prototype, Map.prototype, Set.prototype, null]);

/** Subclasses do not count: another member would get the base class. */
export function isContainer(value: object): boolean {
  return containers.has(prototypeOf(value));
}

/** devalue would send the whole pool behind a Buffer, and parse a hostile date in the time zone of each node. */
export function writeLeaf(value: unknown, whole?: unknown): string | undefined {
  if (typeof value !== 'object' || value === null || isContainer(value)) return undefined;
  const prototype = prototypeOf(value);
  // Fake timers replace `Date` with a subclass, whose instances name the real class as their constructor.
  if (types.isDate(value) && (prototype === Date.prototype || value.constructor.name === 'Date'))
    return `D${value.getTime()}`;
  if (prototype === Buffer.prototype) return `B${(value as Buffer).toString('base64')}`;
  if (prototype === Uint8Array.prototype) return `U${Buffer.from(value as Uint8Array).toString('base64')}`;
  throw new TypeError(notPlainData(value, whole));
}

export function readLeaf(leaf: string): unknown {
  if (leaf[0] === 'D') return new Date(Number(leaf.slice(1)));
  const bytes = Buffer.from(leaf.slice(1), 'base64');
  return leaf[0] === 'B' ? bytes : new Uint8Array(bytes);
}
