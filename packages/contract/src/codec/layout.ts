import { invalidArgument } from '../portable/invalid-argument.js';
import { type Field, roundUp } from './field.js';

export type Fields = Readonly<Record<string, Field<unknown>>>;

/** A field and its place in the struct. */
export interface Placed {
  readonly name: string;
  readonly field: Field<unknown>;
  /** Offset from the start of the struct. Of the varying fields only the first one has a fixed offset. */
  readonly at: number;
  /** False if the field is padding or a count, which the value does not show. */
  readonly shown: boolean;
  /** Position of the field with the count of this one, or -1. */
  readonly count: number;
  /** Names of the lists whose items this field counts. */
  readonly counts: readonly string[];
}

/** Where the fields of a struct lie. */
export class Layout {
  readonly align: number;
  readonly extent: 'fixed' | 'varies' | 'rest';
  readonly fixed: readonly Placed[];
  readonly varying: readonly Placed[];
  /** Start and end of each gap between fixed fields. */
  readonly gaps: readonly (readonly [number, number])[];
  /** Offset of the first varying field. */
  readonly start: number;
  /** Bytes of tail padding that varying fields have used, and that are left over at the end. */
  readonly slack: number;

  /** @param natural false: there is no padding */
  constructor(
    fields: Fields,
    private readonly natural: boolean,
    minimumAlign: number,
  ) {
    const placed = place(fields, natural);
    this.fixed = placed.filter(({ field }) => field.extent === 'fixed');
    this.varying = placed.filter(({ field }) => field.extent !== 'fixed');
    this.align = natural ? Math.max(minimumAlign, ...placed.map(({ field }) => field.align)) : 1;

    const lastFixed = this.fixed.at(-1);
    const end = lastFixed === undefined ? 0 : lastFixed.at + lastFixed.field.least;
    const rounded = roundUp(end, this.align);
    this.start = this.varying[0]?.at ?? rounded;
    const last = this.varying.at(-1)?.field;
    this.extent = last === undefined ? 'fixed' : last.extent;
    this.slack = last?.by === undefined ? 0 : Math.max(0, rounded - this.start);
    this.gaps = gaps(this.fixed, this.start);
  }

  /** The offset at which a varying field begins if the one before it ends at `at`. */
  aligned(at: number, field: Field<unknown>): number {
    return this.natural ? roundUp(at, field.align) : at;
  }
}

function place(fields: Fields, natural: boolean): Placed[] {
  const names = Object.keys(fields);
  const placed: Placed[] = [];
  let at = 0;
  let behind: string | undefined;
  for (const [name, field] of Object.entries(fields)) {
    // JavaScript moves keys that look like array indexes to the front, which would change the layout. Generated code
    // relies on this check, too.
    if (!/^[A-Za-z]\w*$/.test(name)) throw invalidArgument(`${name} cannot be the name of a field`);
    if (behind !== undefined && field.extent === 'fixed') {
      throw invalidArgument(`field ${name} stands behind ${behind}, whose size varies`);
    }
    if (behind !== undefined && fields[behind]?.extent === 'rest') {
      throw invalidArgument(`field ${name} stands behind ${behind}, which takes all that is left`);
    }
    const counts = names.filter((other) => fields[other]?.by === name);
    if (counts.length > 0) checkCount(name, field);
    const count = field.by === undefined ? -1 : placed.findIndex((earlier) => earlier.name === field.by);
    if (field.by !== undefined && count < 0) {
      throw invalidArgument(`field ${name} is counted by ${field.by}, which is no earlier field`);
    }
    if (natural) at = roundUp(at, field.align);
    placed.push({ name, field, at, count, counts, shown: counts.length === 0 && !('padding' in field) });
    if (field.extent === 'fixed') at += field.least;
    else behind = name;
  }
  return placed;
}

function checkCount(name: string, field: Field<unknown>): void {
  const zero = field.extent === 'fixed' && field.read(new DataView(new ArrayBuffer(field.least)), 0, 8, 0);
  if (zero !== 0) throw invalidArgument(`field ${name} counts another one, so it must hold a number`);
}

function gaps(fixed: readonly Placed[], end: number): [number, number][] {
  const found: [number, number][] = [];
  let at = 0;
  for (const { at: next, field } of fixed) {
    if (next > at) found.push([at, next]);
    at = next + field.least;
  }
  if (end > at) found.push([at, end]);
  return found;
}
