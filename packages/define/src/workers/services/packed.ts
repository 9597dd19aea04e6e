/* The form in which values pass between a node and the process of its actions. */
import { types } from 'node:util';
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

/** Within a copy, the common primitives need no wrapper, which would double the size of rows. */
export type Part = Packed | string | number | boolean | null;

export interface Copy {
  readonly as: 'copy';
  /** The nearest class that both processes know, and the argument from which it makes an instance. */
  readonly base: string;
  readonly seed?: unknown;
  /** Those of an array or a set, or the keys and values of a map in turn. */
  items?: readonly Part[];
  readonly fields: [key: Key, value: Part, enumerable: boolean][];
  /** Refers to the original of an error, so that an error which comes back has its class again. */
  origin?: Packed;
  /** What `toJSON` of a class gives, in an error or a log line. It may hide fields that must not be logged. */
  json?: string;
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

/** Returns undefined for a plain object, also for one of another realm, such as a test of Jest sees. */
export function classNameOf(value: object): string | undefined {
  const prototype = Reflect.getPrototypeOf(value);
  if (prototype === null || Reflect.getPrototypeOf(prototype) === null) return undefined;
  return String(prototype.constructor?.name || 'an anonymous class');
}

export function isError(value: unknown): value is Error {
  return value instanceof Error || types.isNativeError(value);
}
