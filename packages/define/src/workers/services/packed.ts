/* The form in which values pass between a node and the process of its actions. */
import { CoterieError } from '@coterie/contract';
import '../../errors.js';

/** A graph: serialisation keeps its cycles and shared parts. */
export type Packed = { readonly as: 'verbatim'; readonly value: unknown } | PackedSymbol | Copy | Reference;

export interface PackedSymbol {
  readonly as: 'symbol';
  readonly name: string;
  readonly isRegistered: boolean;
}

export type Key = string | PackedSymbol;

export interface Copy {
  readonly as: 'copy';
  /** The nearest class that both processes know, and the argument from which it makes an instance. */
  readonly base: string;
  readonly seed?: unknown;
  /** Those of an array or a set, or the keys and values of a map in turn. */
  items?: readonly Packed[];
  readonly fields: [key: Key, value: Packed, enumerable: boolean][];
  omitted?: Omitted;
  /** Refers to the original, so that a copy which comes back unchanged is the original again. */
  origin?: Packed;
}

/** What a copy lacks. To use one of these members is an error. */
export interface Omitted {
  readonly className: string;
  readonly members: readonly (readonly [key: Key, isMethod: boolean])[];
  /** The results of `JSON.stringify` and `toString`, if the class defines them. */
  readonly json: string | undefined;
  readonly text: string | undefined;
}

/** An object of the sender, or with `returned` one of the receiver. */
export type Reference =
  | { readonly as: 'function' | 'promise' | 'returned'; readonly id: number }
  | { readonly as: 'instance'; readonly id: number; readonly className: string | undefined }
  | PackedSignal;

export interface PackedSignal {
  readonly as: 'signal';
  readonly id: number;
  /** Set if it has aborted. */
  readonly reason?: Packed;
  /** A function that returns an array, which has the reason once the signal has aborted. */
  readonly poll?: Packed;
}

export const REMEDY = 'Provide the service with "perProcess: true", so that actions get the real object';

export function cannotPass(what: string): CoterieError {
  return new CoterieError(
    'COTERIE_E_SERVICE_VALUE',
    `${what} cannot pass between an action and a service in its node. ${REMEDY}`,
  );
}

/** Returns undefined for a symbol that only this process has. */
export function packKey(key: string | symbol): Key | undefined {
  if (typeof key === 'string') return key;
  const registered = Symbol.keyFor(key);
  if (registered !== undefined) return { as: 'symbol', name: registered, isRegistered: true };
  const name = key.description?.replace(/^(Symbol|nodejs)\./, '') ?? '';
  return Object.getOwnPropertyDescriptor(Symbol, name)?.value === key
    ? { as: 'symbol', name, isRegistered: false }
    : undefined;
}

export function unpackKey(key: Key): string | symbol {
  if (typeof key === 'string') return key;
  return key.isRegistered ? Symbol.for(key.name) : (Reflect.get(Symbol, key.name) as symbol);
}

export function isObject(value: unknown): value is object {
  return typeof value === 'function' || (typeof value === 'object' && value !== null);
}

/** Returns undefined for a plain object. */
export function classNameOf(value: object): string | undefined {
  const prototype = Reflect.getPrototypeOf(value);
  if (prototype === null || prototype === Object.prototype) return undefined;
  return String(prototype.constructor?.name || 'Object');
}
