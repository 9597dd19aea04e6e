import type { Field } from './field.js';

/** JavaScript that does the same as a field. Generated code has it instead of a call. */
export interface Inline {
  /** Returns an expression for the value at the offset `at` of the DataView `from`. */
  readonly read: (at: string) => string;
  /** Returns a statement that writes the expression `value` at the offset `at` of the DataView `into`. */
  readonly write: (at: string, value: string) => string;
}

const known = new WeakMap<object, Inline>();

/** Notes how to do without calls of a field. A changed copy of the field is another field, which is called. */
export function inlined<T>(field: Field<T>, inline: Inline): Field<T> {
  known.set(field, inline);
  return field;
}

export function inlineOf(field: Field<unknown>): Inline | undefined {
  return known.get(field);
}

/** A field of a type that a DataView reads and writes, by its name there. */
export function inlineScalar(type: string): Inline {
  return {
    read: (at) => `from.get${type}(${at}, true)`,
    write: (at, value) => `into.set${type}(${at}, ${value}, true);`,
  };
}

/** Returns statements that write `count` zeros at the offset `at` of the DataView `into`. */
export function zeros(at: string, count: number): string {
  const statements = [];
  for (let done = 0; done < count;) {
    const left = count - done;
    const [width, type] = left >= 8 ? [8, 'Float64'] : left >= 4 ? [4, 'Uint32'] : [1, 'Uint8'];
    statements.push(`into.set${type}(${at} + ${done}, 0);`);
    done += width;
  }
  return statements.join(' ');
}
