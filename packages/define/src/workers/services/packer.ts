import { EventEmitter } from 'node:events';
import { inspect, types } from 'node:util';
import { attempt } from '@coterie/contract';
import { baseClassOf } from './base-classes.js';
import {
  cannotPass,
  classNameOf,
  type Copy,
  isObject,
  type Key,
  type Omitted,
  type Packed,
  type PackedSymbol,
  packKey,
  type Part,
} from './packed.js';

const MAX_DEPTH = 250;
/** These pass also if they are inherited or not enumerable. */
const ERROR_FIELDS: readonly (string | symbol)[] = ['name', 'message', 'stack', 'code', 'cause', 'errors'];
/** Code that only prints a value reads these. */
const UNGUARDED: readonly (string | symbol)[] = ['constructor', Symbol.toStringTag, inspect.custom];

/** Where a value is, within the one that is packed. */
export interface Position {
  readonly depth: number;
  readonly inArray?: boolean;
  readonly inMapOrSet?: boolean;
  readonly inError?: boolean;
}

export interface PackerPorts {
  /** Returns undefined for an object that has to be copied. */
  referenceTo(value: object, position: Position): Packed | undefined;
  /** Whether the value is the copy of an object of the receiver. */
  hasOrigin(value: object): boolean;
  originOf(value: object): Packed;
  /** Gets each loss that cannot be made an error, because it is often harmless. */
  warn(loss: string): void;
  /** A service will use its arguments, but often only hands the result of a callback back. */
  readonly packsArguments: boolean;
}

/** Packs the values of one message. */
export class Packer {
  private readonly copies = new Map<object, Copy>();

  constructor(private readonly ports: PackerPorts) {}

  /** @throws CoterieError COTERIE_E_SERVICE_VALUE */
  pack(value: unknown, position: Position = { depth: 0 }): Packed {
    if (typeof value === 'symbol') return packSymbol(value);
    if (!isObject(value) || isVerbatim(value)) return { as: 'verbatim', value };
    if (types.isSharedArrayBuffer(value)) throw cannotPass('a SharedArrayBuffer');
    if (position.depth > MAX_DEPTH) throw cannotPass(`a value of more than ${MAX_DEPTH} levels`);
    try {
      return this.copies.get(value) ?? this.ports.referenceTo(value, position) ?? this.copy(value, position);
    } catch (error) {
      this.copies.delete(value);
      throw error;
    }
  }

  private packPart(value: unknown, position: Position): Part {
    return isBare(value) ? value : this.pack(value, position);
  }

  private copy(value: object, position: Position): Packed {
    if (isFlatRow(value) && !this.ports.hasOrigin(value)) return { as: 'verbatim', value };
    const base = baseClassOf(value);
    const className = classNameOf(value) ?? base.name;
    const isError = value instanceof Error;
    const inner = { ...position, depth: position.depth + 1, ...(isError && { inError: true }) };
    const isArgument = this.ports.packsArguments && !inner.inError;
    // A driver that has accepted a cursor is left in an undefined state when one of its methods throws.
    if (isArgument && isStream(value)) throw cannotPass(`an instance of ${className}`);

    const copy: Copy = {
      as: 'copy',
      base: base.name,
      fields: [],
      ...(base.seedOf && { seed: base.seedOf(value) }),
    };
    this.copies.set(value, copy);
    const items = itemsOf(value);
    const ofItem = items && {
      ...inner,
      ...(Array.isArray(value) ? { inArray: true } : { inMapOrSet: true }),
    };
    if (items !== undefined) copy.items = items.map((item) => this.packPart(item, ofItem!));

    const members = inheritedMembers(value, base.name);
    for (const key of fieldKeysOf(value)) {
      const packedKey = packKey(key);
      const enumerable = Object.prototype.propertyIsEnumerable.call(value, key);
      if (packedKey === undefined) {
        if (enumerable && (className === 'Object' || className === 'null') && !inner.inError)
          this.ports.warn(`an object arrives without its key ${String(key)}`);
        continue;
      }
      const field = this.packField(value, key, enumerable, inner);
      if (field === undefined) members.push([packedKey, isMethod(value, key)]);
      else copy.fields.push([packedKey, field, enumerable]);
    }
    if (isArgument && className !== base.name)
      this.ports.warn(`an instance of ${className} arrives without its class and methods`);
    if (className !== base.name || members.length > 0) copy.omitted = omittedOf(value, className, members);
    if (isError || copy.omitted !== undefined || this.ports.hasOrigin(value))
      copy.origin = this.ports.originOf(value);
    return copy;
  }

  /** Returns undefined for a field that is omitted. */
  private packField(
    value: object,
    key: string | symbol,
    enumerable: boolean,
    position: Position,
  ): Part | undefined {
    const pack = (): Part => this.packPart(Reflect.get(value, key), position);
    // An error has to arrive, whatever is attached to it.
    if (value instanceof Error && (enumerable || ERROR_FIELDS.includes(key))) return attempt(pack);
    if (enumerable && !isStream(value)) return pack();
    const field = Reflect.getOwnPropertyDescriptor(value, key)!;
    return 'value' in field && !isObject(field.value) ? attempt(pack) : undefined;
  }
}

function packSymbol(symbol: symbol): PackedSymbol {
  const packed = packKey(symbol);
  if (packed === undefined) throw cannotPass(String(symbol));
  return packed as PackedSymbol;
}

function isBare(value: unknown): value is Exclude<Part, Packed> {
  return (
    value === null || typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
  );
}

/** V8 copies such an object exactly, and much faster. */
function isFlatRow(value: object): boolean {
  if (Reflect.getPrototypeOf(value) !== Object.prototype || types.isProxy(value)) return false;
  const fields = Object.values(value);
  return fields.every((field) => isBare(field)) && fields.length === Reflect.ownKeys(value).length;
}

function isVerbatim(value: object): boolean {
  return (
    ArrayBuffer.isView(value) ||
    types.isArrayBuffer(value) ||
    types.isRegExp(value) ||
    types.isBoxedPrimitive(value)
  );
}

function isStream(value: object): boolean {
  return (
    value instanceof EventEmitter &&
    ['read', 'pipe'].some((key) => typeof Reflect.get(value, key) === 'function')
  );
}

export function itemsOf(value: object): readonly unknown[] | undefined {
  // This keeps holes, and calls no constructor of a subclass.
  if (Array.isArray(value)) return ([] as unknown[]).concat(value);
  if (types.isMap(value)) return [...value].flat();
  return types.isSet(value) ? [...value] : undefined;
}

function fieldKeysOf(value: object): readonly (string | symbol)[] {
  const keys = Reflect.ownKeys(value);
  if (Array.isArray(value)) return keys.slice(keys.lastIndexOf('length') + 1);
  return value instanceof Error
    ? [...new Set([...keys, ...ERROR_FIELDS.filter((key) => key in value)])]
    : keys;
}

/** The members of the classes between an object and its base class. */
function inheritedMembers(value: object, base: string): [Key, boolean][] {
  const members: [Key, boolean][] = [];
  for (
    let level = Reflect.getPrototypeOf(value);
    level !== null && level !== Object.prototype;
    level = Reflect.getPrototypeOf(level)
  ) {
    if (base !== 'Object' && level.constructor?.name === base) break;
    for (const key of Reflect.ownKeys(level)) {
      const packed = UNGUARDED.includes(key) ? undefined : packKey(key);
      if (packed !== undefined) members.push([packed, isMethod(level, key)]);
    }
  }
  return members;
}

function isMethod(holder: object, key: string | symbol): boolean {
  return typeof Reflect.getOwnPropertyDescriptor(holder, key)?.value === 'function';
}

function omittedOf(value: { toString(): string }, className: string, members: Omitted['members']): Omitted {
  const resultOf = (method: string, call: () => string): string | undefined =>
    members.some(([key]) => key === method) ? attempt(call) : undefined;
  return {
    className,
    members,
    json: resultOf('toJSON', () => JSON.stringify(value)),
    text: resultOf('toString', () => String(value)),
  };
}
