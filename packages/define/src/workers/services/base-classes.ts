import { types } from 'node:util';
import { CoterieError } from '@coterie/contract';
import { ServiceError } from '@coterie/contract/client';
import { isTerminal, TerminalError } from '../../definition/terminal-error.js';
import { classNameOf, isError } from './packed.js';

/** A class whose instances are copied as such. Their fields and items are filled in afterwards. */
export interface BaseClass {
  readonly name: string;
  has(value: object): boolean;
  seedOf?(value: object): unknown;
  make(seed: unknown): object;
}

const ERRORS = [TypeError, RangeError, SyntaxError, ReferenceError, URIError, EvalError];

const instanceOf =
  (type: abstract new (...args: never[]) => object) =>
  (value: object): boolean =>
    value instanceof type;

/** Each comes before its superclass. */
const BASE_CLASSES: readonly BaseClass[] = [
  {
    name: 'Array',
    has: Array.isArray,
    seedOf: ({ length }: unknown[]) => length,
    make: (length: number) => Object.assign([], { length }),
  },
  { name: 'Map', has: types.isMap, make: () => new Map() },
  { name: 'Set', has: types.isSet, make: () => new Set() },
  { name: 'Date', has: types.isDate, seedOf: (date) => date, make: (date: Date) => date },
  { name: 'URL', has: instanceOf(URL), seedOf: String, make: (href: string) => new URL(href) },
  {
    name: 'URLSearchParams',
    has: instanceOf(URLSearchParams),
    seedOf: String,
    make: (query: string) => new URLSearchParams(query),
  },
  {
    name: 'Headers',
    // To read the global would load all of `fetch`.
    has: (value) => Reflect.get(value, Symbol.toStringTag) === 'Headers',
    seedOf: (headers: Headers) => [...headers],
    make: (entries: [string, string][]) => new Headers(entries),
  },
  {
    name: 'TerminalError',
    has: (value) => value instanceof TerminalError || isTerminal(value),
    make: () => new TerminalError(),
  },
  {
    name: 'ServiceError',
    has: instanceOf(ServiceError),
    make: () => new ServiceError('COTERIE_E_CLIENT_REQUEST', 0, ''),
  },
  {
    name: 'CoterieError',
    has: instanceOf(CoterieError),
    make: () => new CoterieError('COTERIE_E_ARGUMENT', ''),
  },
  {
    name: 'DOMException',
    has: instanceOf(DOMException),
    seedOf: ({ message, name }: DOMException) => [message, name],
    make: ([message, name]: [string, string]) => new DOMException(message, name),
  },
  { name: 'AggregateError', has: instanceOf(AggregateError), make: () => new AggregateError([]) },
  ...ERRORS.map((type) => ({ name: type.name, has: instanceOf(type), make: () => new type() })),
  { name: 'Error', has: isError, make: () => new Error() },
  {
    name: 'null',
    has: (value) => Reflect.getPrototypeOf(value) === null,
    make: () => Object.create(null) as object,
  },
  { name: 'Object', has: () => true, make: () => ({}) },
];

const BY_NAME = new Map(BASE_CLASSES.map((base) => [base.name, base]));

export function baseClassOf(value: object): BaseClass {
  if (Reflect.getPrototypeOf(value) === Object.prototype) return baseClassNamed('Object');
  return BASE_CLASSES.find((base) => base.has(value))!;
}

/** Whether a copy of the object would lack its class. An error is copied nevertheless, and `process.env` is data. */
export function hasOwnClass(value: object): boolean {
  const className = classNameOf(value);
  if (className === undefined || isError(value) || value === process.env) return false;
  const { name } = baseClassOf(value);
  return name === 'Object' || name !== className;
}

export function baseClassNamed(name: string): BaseClass {
  return BY_NAME.get(name)!;
}
