/* Reads a column, or a part of a JSON column, in all rows, to learn what its values are like. */
import { attempt } from '@coterie/sdk/internal';
import { formOf, nameOf, type Form } from './forms.js';
import { quoted, quotedText } from './names.js';
import type { Origin, Source, Unit, Value } from './sources.js';
import type { Sqlite } from './sqlite.js';

/** The first columns of `json_each`. */
export const ITEM_COLUMNS = ['key', 'value', 'type', 'atom'];

export class StoredValues {
  private readonly nestedValues = new Map<string, Value>();
  private readonly forms = new Map<string, readonly Form[] | undefined>();

  constructor(private readonly sqlite: Sqlite) {}

  /** Returns the values at a path, or undefined unless the JSON is stored and the path is constant. */
  nested(name: string, json: Value, paths: Value): Value | undefined {
    const [outer, path] = [originOf(json), literalOf(paths)];
    if (outer === undefined || path === undefined) return undefined;
    const expression = `${quoted(name)}(${outer.expression}, ${path})`;
    const origin = { ...outer, expression, label: `${outer.label} ${name === '->' ? name : '->>'} ${path}` };
    return name === '->' ? [{ form: 'text', name: 'the result of ->, a text', origin }] : this.read(origin);
  }

  /** Returns the first columns of `json_each`, or none unless it reads stored JSON. */
  items(json: Value, paths: Value | undefined): Value[] {
    const outer = originOf(json);
    const path = paths === undefined ? "'$'" : literalOf(paths);
    if (outer === undefined || path === undefined) return [];
    // The name differs at each level of nested calls.
    const alias = quoted(`item ${outer.from.length}`);
    const from = `${outer.from}, json_each(${outer.expression}, ${path}) AS ${alias}`;
    const label = (name: string): string => `${name} of json_each(${outer.label}${paths ? `, ${path}` : ''})`;
    return ITEM_COLUMNS.map((name) =>
      name === 'type'
        ? [{ form: 'text', name: label(name) }]
        : this.read({ ...outer, from, expression: `${alias}.${name}`, label: label(name) }),
    );
  }

  private read(origin: Origin): Value {
    const { from, expression, label, column } = origin;
    const id = `${expression} ${from}`;
    if (!this.nestedValues.has(id)) {
      const forms = this.formsOf(origin);
      const sources = forms?.map((form) => ({
        form,
        name: `${label}, which holds ${nameOf(form)}`,
        column,
        origin,
      }));
      this.nestedValues.set(id, sources ?? [{ form: 'any', name: 'a value' }]);
    }
    return this.nestedValues.get(id)!;
  }

  /** Returns undefined if the expression fails in some row, which the statement may leave out. */
  private formsOf({ from, expression }: Pick<Origin, 'from' | 'expression'>): readonly Form[] | undefined {
    const sql = `SELECT ${expression} FROM ${from}`;
    const read = (): Form[] => {
      const forms = new Set<Form>();
      for (const [value = null] of this.sqlite.rows(this.sqlite.prepare(sql).statement!))
        if (value !== null) forms.add(formOf(value, value));
      return [...forms];
    };
    if (!this.forms.has(sql)) this.forms.set(sql, attempt(read));
    return this.forms.get(sql);
  }

  /** Returns the only unit in which some of the values are times between 2001 and 2286, if there is one. */
  unitOf({ from, expression }: Origin): Unit | undefined {
    const has = (low: number): boolean => this.some(from, `+${expression} BETWEEN ${low} AND ${10 * low}`);
    const [seconds, milliseconds] = [has(1e9), has(1e12)];
    return seconds === milliseconds ? undefined : seconds ? 'seconds' : 'milliseconds';
  }

  /** Whether `strftime('%s')` returns another text than ten digits for some of these times. */
  hasUnevenSeconds(time: Origin | string, modifiers: readonly string[]): boolean {
    const { from, expression } =
      typeof time === 'string' ? { from: '(SELECT 1)', expression: quotedText(time) } : time;
    const values = [expression, ...modifiers.map(quotedText)];
    return this.some(from, `unixepoch(${values.join()}) NOT BETWEEN 1e9 AND 1e10 - 1`);
  }

  private some(from: string, condition: string): boolean {
    return this.formsOf({ from: `${from} WHERE ${condition} LIMIT 1`, expression: '1' })?.length === 1;
  }
}

/** Returns undefined unless all values come from one place. */
export function originOf(value: Value = []): Origin | undefined {
  const origin = value[0]?.origin;
  return value.every((each) => each.origin?.label === origin?.label) ? origin : undefined;
}

/** Returns the SQL of a value that is one constant. */
function literalOf([{ form, constant } = {} as Source, ...others]: Value): string | undefined {
  if (constant === undefined || others.length > 0) return undefined;
  return form === 'integer' ? constant : quotedText(constant);
}
