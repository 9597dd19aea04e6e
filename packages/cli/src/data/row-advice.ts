/* Says how to write a row that the node has refused. Only the node decides whether a row is valid. */
import type { ValueType } from '@coterie/sdk/define';
import { startOf } from '../graphemes.js';
import { toRowJson } from './row-json.js';

const MAX_NAMES = 5;
const MAX_NAME_CHARS = 60;

type Fields = Record<string, unknown>;

/** Returns undefined unless the row lacks a required field, and has one that the schema does not know. */
export function renamingAdvice(row: unknown, rowType: ValueType = {}): string | undefined {
  const unknown: string[] = [];
  const missing: string[] = [];
  const visit = (value: unknown, { fields }: ValueType, prefix: string): void => {
    if (fields === undefined || !isObject(value)) return;
    for (const name of Object.keys(value)) if (!fields.has(name)) unknown.push(prefix + name);
    for (const [name, type] of fields)
      if (Object.hasOwn(value, name)) visit(value[name], type, `${prefix}${name}.`);
      else if (type.isOptional !== true) missing.push(prefix + name);
  };
  visit(row, rowType, '');
  if (unknown.length === 0 || missing.length === 0) return undefined;
  const letters = (name: string): string => name.replaceAll(/[\s._-]/g, '').toLowerCase();
  const sentences = missing.flatMap((name) => {
    const given = unknown.find((each) => letters(each) === letters(name));
    return given === undefined
      ? []
      : `The schema does not know the field ${quoted([given])}: rename it to ${name}`;
  });
  return sentences.length > 0
    ? sentences.slice(0, MAX_NAMES).join('. ')
    : `The schema does not know ${quoted(unknown)}. If ${unknown.length === 1 ? 'it' : 'one of them'} is meant for the field ${quoted(missing.slice(0, 1))}, rename it`;
}

/** Returns a sentence for each field of a merge that is probably written in the wrong form. */
export function mergeAdvice(change: unknown, { fields, items }: ValueType = {}, prefix = ''): string[] {
  if (!isObject(change)) return [];
  return Object.entries(change).flatMap(([name, value]) => {
    const path = prefix + name;
    const type = fields?.get(name) ?? items;
    if (type === undefined) {
      const names = name.split('.');
      if (fields?.has(names[0]!) !== true) return [];
      const nested = (prefix + name).split('.').reduceRight((inner, outer) => ({ [outer]: inner }), value);
      return `To change ${path}, write ${toRowJson(nested)}`;
    }
    const { types = [], isOptional } = type;
    if (isObject(value)) return mergeAdvice(value, type, `${path}.`);
    if (value === null)
      return isOptional === true && types.length > 0 && !types.includes('null')
        ? `To remove ${path}, write {"$":"undefined"} in place of null`
        : [];
    if ((typeof value !== 'string' && typeof value !== 'number') || types.includes(typeof value)) return [];
    const typed = ($: string, form: RegExp, example: string): string =>
      `Write ${path} in the form ${JSON.stringify({ $, v: form.test(String(value)) ? String(value) : example })}`;
    if (types.includes('date')) return typed('Date', /^\d{4}-\d\d-\d\d(T[\d:.]+Z)?$/, '2030-01-31T12:00Z');
    return types.includes('bigint') ? typed('bigint', /^-?\d+$/, '5') : [];
  });
}

function quoted(names: readonly string[]): string {
  const shown = names.slice(0, MAX_NAMES).map((name) => JSON.stringify(startOf(name, MAX_NAME_CHARS)));
  return shown.join(', ') + (names.length > MAX_NAMES ? ' and others' : '');
}

function isObject(value: unknown): value is Fields {
  return Object.getPrototypeOf(value ?? 0) === Object.prototype;
}
