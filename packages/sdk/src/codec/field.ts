import type { Codec, Decoded } from './codec.js';

const BRAND = Symbol.for('@coterie/sdk/Fault@1');

/** The reason why bytes are invalid. `path` names the field at fault within the outermost struct. */
export class Fault {
  readonly [BRAND] = true;

  constructor(
    readonly reason: string,
    readonly path = '',
  ) {}

  /** For structs of other copies of the SDK, which have this one's fields. */
  within(name: string): Fault {
    return within(this, name);
  }

  toString(): string {
    return this.path === '' ? this.reason : `${this.path}: ${this.reason}`;
  }
}

/** True for a Fault of any copy of the SDK: a struct may have fields from another copy. */
export function isFault(value: unknown): value is Fault {
  // Most objects are bytes, for which the search for a symbol takes long.
  return typeof value === 'object' && value !== null && !ArrayBuffer.isView(value) && BRAND in value;
}

/** The fault of a field, as one of the struct around it. The result is of this copy of the SDK. */
export function within({ reason, path }: Fault, name: string): Fault {
  const joint = path === '' || path.startsWith('[') ? '' : '.';
  return new Fault(reason, `${name}${joint}${path}`);
}

/** A codec that can be a field of a struct, an item of a list, or a whole body. */
export interface Field<T> extends Codec<T> {
  /** The offset of the field in a struct is a multiple of this: 1, 2, 4 or 8. */
  readonly align: number;
  /** The smallest number of bytes that the field takes. */
  readonly least: number;
  /**
   * `fixed`: the field takes `least` bytes. `varies`: its own bytes tell how many. `rest`: it takes all remaining
   * bytes.
   */
  readonly extent: 'fixed' | 'varies' | 'rest';
  /** The earlier field of the struct with the number of items. */
  readonly by?: string;
  /**
   * Reads a value from the bytes between `at` and `end`. The caller has checked that there are `least` or more.
   * `count` is the value of the field {@link by}.
   */
  read(from: DataView, at: number, end: number, count: number): T | Fault;
  /** Why `value` would not be read back as it is. Undefined: it would, or `encode` throws for it. The clients check all that a program writes. */
  check?(value: unknown): Fault | undefined;
}

/** A field whose number of items is in the earlier field `By`. The decoded value does not show that field. */
export interface Counted<T, By extends string> extends Field<T> {
  readonly by: By;
}

/** Makes a field: adds the checks that {@link Codec.decode} needs before it may read. */
export function field<T>(definition: Omit<Field<T>, 'decode'>): Field<T> {
  return { ...definition, decode: decodeField };
}

/** Makes a field that always takes `width` bytes. */
export function fixed<T>(
  align: number,
  width: number,
  definition: Pick<Field<T>, 'by' | 'check' | 'encode' | 'read'>,
): Field<T> {
  return field({ align, least: width, extent: 'fixed', size: () => width, ...definition });
}

function decodeField<T>(this: Field<T>, from: DataView, offset: number, length: number): Decoded<T> {
  if (length < this.least || offset + length > from.byteLength) return short(this.least, length);
  return decoded(this.read(from, offset, offset + length, Infinity));
}

export function decoded<T>(result: T | Fault): Decoded<T> {
  return isFault(result) ? { ok: false, reason: result.toString() } : { ok: true, value: result };
}

export function short(least: number, length: number): { ok: false; reason: string } {
  return { ok: false, reason: `${length} bytes, ${least} or more expected` };
}

let lastView: DataView | undefined;
let lastBytes: Uint8Array = new Uint8Array(0);

/** The memory of `view` as bytes. It remembers the last answer, because most calls in a row concern one buffer. */
export function bytesOf(view: DataView): Uint8Array {
  if (view !== lastView) {
    lastBytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
    lastView = view;
  }
  return lastBytes;
}

export function roundUp(n: number, align: number): number {
  return Math.ceil(n / align) * align;
}
