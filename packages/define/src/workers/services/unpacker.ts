import { baseClassNamed } from './base-classes.js';
import { type Copy, isObject, type Part, type Reference, unpackKey } from './packed.js';

export interface UnpackerPorts {
  resolve(reference: Reference): unknown;
  /** For each copy of an error, the proxy of its original. */
  readonly origins: WeakMap<object, object>;
}

/** Unpacks the values of one message. */
export class Unpacker {
  private readonly copies = new Map<Copy, object>();

  constructor(private readonly ports: UnpackerPorts) {}

  unpack(packed: Part): unknown {
    if (typeof packed !== 'object' || packed === null) return packed;
    switch (packed.as) {
      case 'verbatim':
        return packed.value;
      case 'symbol':
        return unpackKey(packed);
      case 'copy':
        return (
          this.copies.get(packed) ??
          (packed.origin?.as === 'returned' ? this.restore(packed) : this.build(packed))
        );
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
    const { json } = copy;
    if (json !== undefined) define(value, 'toJSON', (): unknown => JSON.parse(json), false);
    if (copy.origin !== undefined) this.ports.origins.set(value, this.unpack(copy.origin) as object);
    return value;
  }

  /** Returns the original of an error that comes back, with the fields that the other process has set. */
  private restore(copy: Copy): object {
    const error = this.unpack(copy.origin!) as object;
    this.copies.set(copy, error);
    for (const [packedKey, field, enumerable] of copy.fields) {
      const [key, value] = [unpackKey(packedKey), this.unpack(field)];
      const own: unknown = Reflect.get(error, key);
      // The copy of an attached object may have lost its class.
      if (!isObject(own) && own !== value) define(error, key, value, enumerable);
    }
    return error;
  }
}

function define(target: object, key: string | symbol, value: unknown, enumerable: boolean): void {
  Reflect.defineProperty(target, key, { value, enumerable, writable: true, configurable: true });
}
