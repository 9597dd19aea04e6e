import { EventEmitter } from 'node:events';
import { types } from 'node:util';
import { attempt } from '@coterie/contract';
import { baseClassOf, hasOwnClass } from './base-classes.js';
import {
  cannotPass,
  type Copy,
  isError,
  isObject,
  type Packed,
  type PackedSymbol,
  packKey,
  type Part,
} from './packed.js';

const MAX_DEPTH = 250;
/** These pass also if they are inherited or not enumerable. */
const ERROR_FIELDS: readonly (string | symbol)[] = ['name', 'message', 'stack', 'code', 'cause', 'errors'];

/** Where a value is, within the one that is packed. */
export interface Position {
  readonly depth: number;
  readonly inCollection?: boolean;
  /** Whether the value is part of an error or of a log line. These have to arrive, whatever is attached to them. */
  readonly inReport?: boolean;
}

export interface PackerPorts {
  /**
   * Returns undefined for an object that has to be copied.
   * @throws CoterieError COTERIE_E_SERVICE_VALUE
   */
  referenceTo(value: object, position: Position): Packed | undefined;
  originOf(error: Error): Packed;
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
    if (isFlatRow(value)) return { as: 'verbatim', value };
    const base = baseClassOf(value);
    const inner = { ...position, depth: position.depth + 1, ...(isError(value) && { inReport: true }) };
    const copy: Copy = {
      as: 'copy',
      base: base.name,
      fields: [],
      ...(base.seedOf && { seed: base.seedOf(value) }),
    };
    this.copies.set(value, copy);
    const items = itemsOf(value);
    const ofItem = items && { ...inner, inCollection: true };
    if (items !== undefined) copy.items = items.map((item) => this.packPart(item, ofItem!));

    for (const key of fieldKeysOf(value)) {
      const packedKey = packKey(key);
      if (packedKey === undefined) continue;
      const enumerable = Object.prototype.propertyIsEnumerable.call(value, key);
      const field = this.packField(value, key, enumerable, inner);
      if (field !== undefined) copy.fields.push([packedKey, field, enumerable]);
    }
    if (inner.inReport && (isError(value) || hasOwnClass(value)) && 'toJSON' in value)
      copy.json = attempt(() => JSON.stringify(value)) ?? 'null';
    if (isError(value)) copy.origin = this.ports.originOf(value);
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
    if (!position.inReport) return enumerable ? pack() : attempt(pack);
    if (isError(value) ? enumerable || ERROR_FIELDS.includes(key) : enumerable && !isStream(value))
      return attempt(pack);
    // The objects in the other fields, such as the socket of a response, would lead to much of the process's heap.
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

function itemsOf(value: object): readonly unknown[] | undefined {
  // This keeps holes, and calls no constructor of a subclass.
  if (Array.isArray(value)) return ([] as unknown[]).concat(value);
  if (types.isMap(value)) return [...value].flat();
  return types.isSet(value) ? [...value] : undefined;
}

function fieldKeysOf(value: object): readonly (string | symbol)[] {
  const keys = Reflect.ownKeys(value);
  if (Array.isArray(value)) return keys.slice(keys.lastIndexOf('length') + 1);
  return isError(value) ? [...new Set([...keys, ...ERROR_FIELDS.filter((key) => key in value)])] : keys;
}
