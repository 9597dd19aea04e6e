/* What is known about the values of a statement before it runs. */
import type { Form } from './forms.js';
import type { Column } from './table-copy.js';

/** One possible origin of a value. */
export interface Source {
  readonly form: Form;
  /** Describes the origin in a message. */
  readonly name: string;
  readonly column?: Column;
  /** Present if the value is stored, or is a part of a stored one. */
  readonly origin?: Origin;
  /** Present if the statement contains the value. */
  readonly constant?: string;
  /** Whether the value is calculated only from constants. */
  readonly isFixed?: boolean;
  /** Present if the value is a time that comes from `unixepoch` or `strftime('%s')`. */
  readonly unit?: Unit | undefined;
  /** Whether the values are texts of numbers that may differ in length. */
  readonly isUneven?: boolean;
}

/** Empty if the value is always NULL. */
export type Value = readonly Source[];

/** What a number counts since 1970. */
export type Unit = 'seconds' | 'milliseconds';

/** `SELECT expression FROM from` returns the values. */
export interface Origin {
  readonly from: string;
  readonly expression: string;
  /** Describes the values in a message. */
  readonly label: string;
  readonly column: Column;
}
