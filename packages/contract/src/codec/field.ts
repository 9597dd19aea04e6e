import type { Codec, Decoded } from './codec.js';

const BRAND = Symbol.for('@coterie/sdk/Fault@1');

/** Describes why bytes are invalid. `path` names the invalid field, relative to the outermost struct. */
export class Fault {
  readonly [BRAND] = true;

  constructor(
    readonly reason: string,
    readonly path = '',
  ) {}

  toString(): string {
    return this.path === '' ? this.reason : `${this.path}: ${this.reason}`;
  }
}

/** True for a Fault of any copy of the SDK: a struct may have fields from another copy. */
export function isFault(value: unknown): value is Fault {
  // Most objects are bytes, for which the search for a symbol takes long.
  return typeof value === 'object' && value !== null && !ArrayBuffer.isView(value) && BRAND in value;
}

/** Converts a field's fault into a fault of the enclosing struct. The result belongs to this copy of the SDK. */
export function within({ reason, path }: Fault, name: string): Fault {
  const joint = path === '' || path.startsWith('[') ? '' : '.';
  return new Fault(reason, `${name}${joint}${path}`);
}

/** A codec that can be a field of a struct, an item of a list, or a whole body. */
export interface Field<T> extends Codec<T> {
  /** The field's alignment in a struct, in bytes: 1, 2, 4 or 8. */
  readonly align: number;
  /** The minimum size of the field in bytes. */
  readonly least: number;
  /**
   * How the size of the field is determined:
   * - `fixed`: the field always takes `least` bytes.
   * - `varies`: the size depends on the encoded data.
   * - `rest`: the field takes all remaining bytes.
   */
  readonly extent: 'fixed' | 'varies' | 'rest';
  /** The name of the earlier field that holds the number of items. */
  readonly by?: string;
  /**
   * Reads a value from the bytes between `at` and `end`. The caller has already checked that at least `least` bytes are
   * available. `count` is the value of the field that {@link by} names.
   */
  read(from: DataView, at: number, end: number, count: number): T | Fault;
  /**
   * Returns a fault if `value` would not survive encoding and decoding unchanged. Returns undefined if it would
   * survive, or if `encode` rejects it by throwing. Clients run this check on every value that a program writes.
   */
  check?(value: unknown): Fault | undefined;
}

/**
 * A field whose number of items is stored in an earlier field named `By`. The decoded struct omits that earlier field.
 */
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
  const result = this.read(from, offset, offset + length, Infinity);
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
