import { expected, faultOf } from './check.js';
import type { Decoded } from './codec.js';
import { compile, type Compiled } from './compile.js';
import { encodeCount, validCount } from './count.js';
import { type Field, Fault, isFault, bytesOf, short, within } from './field.js';
import { Layout, type Fields, type Placed } from './layout.js';
import type { Padding } from './scalars.js';

type HiddenKeys<F> = {
  [K in keyof F]: F[K] extends { readonly by: infer By } ? By : F[K] extends Padding ? K : never;
}[keyof F];

/**
 * The type of a struct's value. It contains the struct's fields, except for padding and the fields that hold the
 * lengths of lists.
 */
export type StructValue<F> = {
  readonly [K in Exclude<keyof F, HiddenKeys<F>>]: F[K] extends Field<infer T> ? T : never;
};

/**
 * Creates the codec for a C struct with the little-endian layout of x86-64. The offset of each field is a multiple of
 * the field's alignment, and the size of the struct is a multiple of the largest alignment. Padding bytes are zero.
 *
 * Fields of varying size (`list`, `bytes('count')` and `rest`) must follow all other fields. `rest`, or a list without
 * a count, must be the last field.
 *
 * As with a flexible array member in C, the first varying field begins directly after the fixed fields, and so may
 * occupy their tail padding. The total size is `sizeof` the fixed part plus the size of the varying fields. Any tail
 * padding that the varying fields occupy is therefore added at the end.
 * @throws TypeError if a field is in a position where it is not allowed. Encoding throws a RangeError if a value does
 * not fit, because a text is too long or there are too many items.
 */
export function struct<F extends Fields>(fields: F): Field<StructValue<F>> {
  return new Struct<StructValue<F>>(fields, 'natural', 1);
}

/**
 * Creates a {@link struct} for the body that follows corosync's header of 16 or 24 bytes. Its size is a multiple of 8.
 */
export function message<F extends Fields>(fields: F): Field<StructValue<F>> {
  return new Struct<StructValue<F>>(fields, 'natural', 8);
}

/** Creates a {@link struct} without padding, like `__attribute__((packed))` in C. */
export function packed<F extends Fields>(fields: F): Field<StructValue<F>> {
  return new Struct<StructValue<F>>(fields, 'packed', 1);
}

/** How often a struct is encoded and decoded before it is worth functions of its own. */
const COMPILE_AFTER_USES = 500;

class Struct<T> implements Field<T> {
  readonly align: number;
  readonly least: number;
  readonly extent: 'fixed' | 'varies' | 'rest';
  private readonly layout: Layout;
  /** The fields that a value has. */
  private readonly shown: readonly Placed[];
  private uses = 0;
  private compiled: Compiled<T> | undefined;

  constructor(fields: Fields, layout: 'natural' | 'packed', minimumAlign: number) {
    this.layout = new Layout(fields, layout === 'natural', minimumAlign);
    this.align = this.layout.align;
    this.least = this.layout.start;
    this.extent = this.layout.extent;
    this.shown = [...this.layout.fixed, ...this.layout.varying].filter(({ shown }) => shown);
  }

  size(value: T): number {
    if (this.extent === 'fixed') return this.least;
    const { layout } = this;
    let at = layout.start;
    for (const { name, field } of layout.varying) {
      at = layout.aligned(at, field) + field.size((value as Record<string, unknown>)[name]);
    }
    return at + layout.slack;
  }

  check(value: unknown): Fault | undefined {
    for (const { name, field } of this.shown) {
      if (typeof value !== 'object' || value === null) return expected('an object', value);
      const fault = faultOf(field, (value as Record<string, unknown>)[name]);
      if (fault !== undefined) return within(fault, name);
    }
    return undefined;
  }

  encode(value: T, into: DataView, offset: number): number {
    const compiled = this.compiled ?? this.used();
    if (compiled !== undefined) return compiled.encode(value, into, offset);
    const { layout } = this;
    const values = value as Record<string, unknown>;
    for (const [from, to] of layout.gaps) bytesOf(into).fill(0, offset + from, offset + to);
    for (const placed of layout.fixed) {
      if (placed.counts.length > 0) encodeCount(placed, values, into, offset + placed.at);
      else placed.field.encode(values[placed.name], into, offset + placed.at);
    }
    let at = layout.start;
    for (const { name, field } of layout.varying) {
      const next = layout.aligned(at, field);
      if (next > at) bytesOf(into).fill(0, offset + at, offset + next);
      at = field.encode(values[name], into, offset + next) - offset;
    }
    if (layout.slack > 0) bytesOf(into).fill(0, offset + at, offset + at + layout.slack);
    return offset + at + layout.slack;
  }

  decode(from: DataView, offset: number, length: number): Decoded<T> {
    if (offset + length > from.byteLength) return short(this.least, length);
    if (length < this.least) {
      const cut = this.layout.fixed.find(({ at, field }) => at + field.least > length);
      const { reason } = short(this.least, length);
      return { ok: false, reason: cut === undefined ? reason : `${cut.name}: ${reason}` };
    }
    const value = this.read(from, offset, offset + length);
    return value instanceof Fault ? { ok: false, reason: value.toString() } : { ok: true, value };
  }

  read(from: DataView, start: number, end: number): T | Fault {
    const compiled = this.compiled ?? this.used();
    if (compiled !== undefined) return compiled.read(from, start, end, Infinity);
    const { layout } = this;
    const values: Record<string, unknown> = {};
    for (const placed of layout.fixed) {
      if (!placed.shown) continue;
      const { name, field, at } = placed;
      const value = field.read(from, start + at, end, this.countOf(placed, from, start));
      if (isFault(value)) return within(value, name);
      values[name] = value;
    }
    let at = start + layout.start;
    for (const placed of layout.varying) {
      const { name, field } = placed;
      at = start + layout.aligned(at - start, field);
      if (end - at < field.least) return new Fault(`${Math.max(0, end - at)} bytes there`, name);
      const value = field.read(from, at, end, this.countOf(placed, from, start));
      if (isFault(value)) return within(value, name);
      values[name] = value;
      if (field.extent !== 'rest') at += field.size(value);
    }
    return values as T;
  }

  private countOf(placed: Placed, from: DataView, start: number): number {
    const { fixed, start: end } = this.layout;
    const count = fixed[placed.count];
    return count === undefined
      ? Infinity
      : validCount(count.field.read(from, start + count.at, start + end, Infinity));
  }

  private used(): Compiled<T> | undefined {
    if (++this.uses === COMPILE_AFTER_USES) this.compiled = compile<T>(this.layout);
    return this.compiled;
  }
}
