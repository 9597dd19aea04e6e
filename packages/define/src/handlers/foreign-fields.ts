import { attempt } from '@coterie/contract';
import type { TableSchema } from '../definition/table-schema.js';
import { readRow } from './fitting.js';

/**
 * The fields of the rows that a command has read which their own table's schema does not know. The command may write
 * them elsewhere, so that a moved row loses nothing. A field that the schema of its source knows is no such field, so
 * a whole user still cannot be copied into a table that declares only some of its fields.
 */
export class ForeignFields {
  /** The rows are examined only when a written row has an unknown field. */
  private readonly unexamined: (readonly [TableSchema, stored: string])[] = [];
  private paths: Set<string> | undefined;

  note(schema: TableSchema, stored: string): void {
    if (schema.check !== undefined) this.unexamined.push([schema, stored]);
  }

  /** The row may have become a part of another one, so it is enough if the path ends with that of such a field. */
  has(path: readonly string[]): boolean {
    const paths = (this.paths ??= new Set());
    const add = (found: readonly string[]): boolean => (paths.add(pathText(found)), true);
    for (const [schema, stored] of this.unexamined.splice(0))
      attempt(() => schema.check!(readRow(schema, stored), undefined, add));
    return path.some((_, from) => paths.has(pathText(path.slice(from))));
  }
}

/** The items of an array may have moved, so their positions are left out. */
export function pathText(path: readonly string[]): string {
  const escaped = (name: string): string => name.replaceAll('~', '~0').replaceAll('/', '~1');
  return path
    .map((name, at) => `/${at < path.length - 1 && /^\d+$/.test(name) ? '*' : escaped(name)}`)
    .join('');
}
