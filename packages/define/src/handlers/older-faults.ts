/*
 * Tells the faults that a new schema has caused from those that the rows had before.
 */
import { attempt } from '@coterie/contract';
import type { CatalogTable } from '../definition/catalog.js';
import { titleOfPath, valuesAt } from '../definition/field-paths.js';
import { onlyIn, outlineOf } from '../definition/outline.js';
import { baselineOf, type Scan } from '../definition/scans.js';
import type { TableSchema } from '../definition/table-schema.js';
import type { Keyspace } from '../storage/keyspace.js';
import { entryValues } from './derived-entries.js';
import { storedOutline } from './field-changes.js';
import { checkKey, readRow } from './fitting.js';
import { isListedAsOlder } from './unfit-rows.js';

/** These stand for the faults that belong to no field. The title of a field begins with a slash. */
const WHOLE_ROW = 'row';
const KEY = 'key';

/** The innermost fields in which an unfit row is at fault. Its reason names only the first fault. */
export function faultyFieldsOf(schema: TableSchema, key: string, stored: string, reason: string): string[] {
  const row = attempt(() => readRow(schema, stored));
  if (row === undefined) return [WHOLE_ROW];
  const named = `${reason.split(' ', 1)[0]!.replace(/\/\d+(?=\/)/g, '/*')}/`;
  const titles = schema.fit!.fields.flatMap((field) => {
    const title = titleOfPath(field.path);
    const isFaulty = (value: unknown): boolean =>
      value === undefined ? field.isRequired && !field.isInBranch : !field.accepts(value);
    return named.startsWith(`${title}/`) || valuesAt(row, field.path).some(isFaulty) ? title : [];
  });
  const fields = titles.filter((title) => !titles.some((other) => other.startsWith(`${title}/`)));
  if (attempt(() => (checkKey(schema, key, row), true)) === undefined) fields.push(KEY);
  return fields.length > 0 ? fields : [WHOLE_ROW];
}

/** Returns a function that tells whether a row did not fit the previous schema either, and in the same fields. */
export function olderFaults(
  keyspace: Keyspace,
  schema: TableSchema,
  table: CatalogTable,
  scan: Scan | undefined,
): (key: string, fields: readonly string[]) => boolean {
  const baseline = baselineOf(table);
  if (baseline === undefined || baseline.id === scan?.id)
    return (key) => scan !== undefined && isListedAsOlder(keyspace, scan, key);
  const listsAll = baseline.isChecked === true && !baseline.unlisted && !baseline.unlistedOlder;
  let known: ReadonlySet<string> | undefined;
  return (key, fields) => {
    if (listsAll && entryValues(keyspace, baseline, key) === undefined) return false;
    known ??= faultyBefore(keyspace, schema, baseline);
    return fields.every((field) => known!.has(field));
  };
}

/** A migration may have moved a faulty value from a field that it has removed to one that it has added. */
function faultyBefore(keyspace: Keyspace, schema: TableSchema, baseline: Scan): Set<string> {
  const faulty = new Set(baseline.faultyFields);
  const [before, own] = [storedOutline(keyspace, baseline), outlineOf(schema)];
  if (before === undefined || before.shape === own.shape) return faulty;
  const isWithin = (title: string, outer: string): boolean => `${title}/`.startsWith(`${outer}/`);
  const removed = onlyIn(before, own).map(([path]) => titleOfPath(path));
  if (![...faulty].some((title) => removed.some((outer) => isWithin(title, outer)))) return faulty;
  const earlier = new Set(before.fields.map(([path]) => titleOfPath(path)));
  for (const [path] of own.fields) if (!earlier.has(titleOfPath(path))) faulty.add(titleOfPath(path));
  return faulty;
}
