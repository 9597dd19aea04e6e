import { isDeepStrictEqual } from 'node:util';
import { attempt } from '@coterie/contract';
import { baseClassNamed } from './base-classes.js';
import { cannotPass, type Copy, type Omitted, type Packed, type Reference, unpackKey } from './packed.js';
import { itemsOf } from './packer.js';

export interface UnpackerPorts {
  resolve(reference: Reference): unknown;
  /** For each copy, the proxy of its original. */
  readonly origins: WeakMap<object, object>;
}

/** Unpacks the values of one message. */
export class Unpacker {
  private readonly copies = new Map<Copy, object>();

  constructor(private readonly ports: UnpackerPorts) {}

  unpack(packed: Packed): unknown {
    switch (packed.as) {
      case 'verbatim':
        return packed.value;
      case 'symbol':
        return unpackKey(packed);
      case 'copy':
        return this.copies.get(packed) ?? this.withOrigin(packed, this.build(packed));
      default:
        return this.ports.resolve(packed);
    }
  }

  private build(copy: Copy): object {
    const value = baseClassNamed(copy.base).make(copy.seed);
    this.copies.set(copy, value);
    const items = copy.items?.map((item) => this.unpack(item));
    items?.forEach((item, at) => {
      if (Array.isArray(value)) value[at] = item;
      else if (value instanceof Set) value.add(item);
      else if (at % 2 === 1) (value as Map<unknown, unknown>).set(items[at - 1], item);
    });
    for (const [key, field, enumerable] of copy.fields)
      define(value, unpackKey(key), this.unpack(field), enumerable);
    if (copy.omitted !== undefined) addGuards(value, copy.omitted);
    return value;
  }

  private withOrigin(copy: Copy, value: object): object {
    if (copy.origin === undefined) return value;
    const origin = this.unpack(copy.origin) as object;
    if (copy.origin.as !== 'returned') {
      this.ports.origins.set(value, origin);
      return value;
    }
    const contents = (of: object): unknown[] => [
      baseClassNamed(copy.base).seedOf?.(of),
      itemsOf(of),
      copy.fields.map(([key]): unknown => Reflect.get(of, unpackKey(key))),
    ];
    if (!attempt(() => isDeepStrictEqual(contents(value), contents(origin)))) return value;
    this.copies.set(copy, origin);
    return origin;
  }
}

function define(target: object, key: string | symbol, value: unknown, enumerable = false): void {
  Reflect.defineProperty(target, key, { value, enumerable, writable: true, configurable: true });
}

/**
 * Adds members that throw, so that a receiver which needs more than the fields gets no wrong result. They are not
 * enumerable, so the copy remains plain data.
 */
function addGuards(copy: object, { className, members, json, text }: Omitted): void {
  const isPlain = Reflect.getPrototypeOf(copy) === Object.prototype;
  for (const [packedKey, isMethod] of members) {
    const key = unpackKey(packedKey);
    // A collection or an error still works with the method of its base class.
    if (isPlain ? Object.hasOwn(copy, key) : key in copy) continue;
    const refuse = (): never => {
      throw cannotPass(`${className}.${String(key)}`);
    };
    const set = (value: unknown): void => define(copy, key, value, true);
    if (isMethod) define(copy, key, refuse);
    else Reflect.defineProperty(copy, key, { configurable: true, get: refuse, set });
  }
  if (json !== undefined) define(copy, 'toJSON', (): unknown => JSON.parse(json));
  if (text !== undefined) define(copy, 'toString', () => text);
}
