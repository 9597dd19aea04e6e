/*
 * The option `fields` of a range. A partial row always equals what picking those fields from the full row would give.
 */
import { addDefaults } from '../definition/defaults.js';
import { isPlainObject } from '../definition/structure.js';
import type { TableSchema } from '../definition/table-schema.js';
import { inProgramRealm } from '../wire/prototype.js';
import { FieldReader } from '../wire/stored-fields.js';
import { titleOf } from './held-rows.js';
import type { OpenTable } from './open-table.js';
import { shapeOf } from './rows.js';
import type { Transaction } from './transaction.js';

const PLAIN_NAME = /^[\p{L}\p{N}_$@ -]*$/u;

/** Reads the rows of a table by their encoded keys. */
export type RowSource = Pick<OpenTable, 'get'>;

/**
 * Returns the table itself, or a source of its partial rows.
 * @throws TypeError in a command, and for a wrong list of fields
 */
export function rowSourceOf(transaction: Transaction, table: OpenTable, fields: unknown): RowSource {
  if (fields === undefined || fields === null) return table;
  const { name, lacksField } = table.schema;
  if (transaction.caller !== undefined)
    throw new TypeError(
      `a command cannot read ${name} with "fields", because it saves the rows that it changes: omit "fields", or use a query`,
    );
  if (!Array.isArray(fields) || fields.length === 0 || !Array.from(fields).every(isName))
    throw new TypeError(`"fields" of a range on ${name} must be an array of one or more names of fields`);
  // A query that passes on its caller's range may filter the rows by a field, which the caller could then leave out.
  if (listsOfCaller(transaction).has(fields))
    throw new TypeError(
      `"fields" of a range on ${name} comes from the arguments of the query: if callers may choose the fields, pass a copy, as in { fields: [...fields] }`,
    );
  const names = [...new Set(fields as string[])];
  const unknown = names.find((field) => lacksField?.(field));
  if (unknown !== undefined) throw unknownField(table.schema, unknown);
  return new PartialRows(table, names);
}

function isName(field: unknown): boolean {
  return typeof field === 'string' && field !== '__proto__';
}

function unknownField({ name }: TableSchema, field: string): TypeError {
  const hint = field.includes('.') ? ': name a whole field, and not a path' : '';
  return new TypeError(`"fields" has ${JSON.stringify(field)}, which is not a field of ${name}${hint}`);
}

const callerLists = new WeakMap<Transaction, Set<unknown>>();

/** The values of the properties named `fields` anywhere in the arguments. */
function listsOfCaller(transaction: Transaction): Set<unknown> {
  let lists = callerLists.get(transaction);
  if (lists !== undefined) return lists;
  callerLists.set(transaction, (lists = new Set()));
  const objects = new Set<object>([transaction.args]);
  for (const object of objects) {
    if (isPlainObject(object)) lists.add(object['fields']);
    if (ArrayBuffer.isView(object)) continue;
    for (const part of Symbol.iterator in object ? (object as Iterable<unknown>) : Object.values(object))
      if (typeof part === 'object' && part !== null) objects.add(part);
  }
  return lists;
}

class PartialRows implements RowSource {
  /** Undefined if each row has to be parsed as a whole. */
  private readonly reader: FieldReader | undefined;
  private readonly defaults: Parameters<typeof addDefaults>[0];
  /** Where the value begins in a stored row of the current shape. */
  private readonly offset: number;

  constructor(
    private readonly table: OpenTable,
    private readonly names: readonly string[],
  ) {
    const { shape, fit } = table.schema;
    // Only a whole row shows whether a name with a dot is a path. And the two notations escape some characters differently.
    const needsWholeRows = names.some((name) => !PLAIN_NAME.test(name));
    this.reader = needsWholeRows ? undefined : new FieldReader(names);
    this.defaults = fit?.defaults.filter(({ path }) => names.includes(path[0] as string));
    this.offset = shape === 0 ? 0 : `${shape}`.length;
  }

  get(key: string, stored = this.table.stored(key)): unknown {
    if (stored === undefined) return undefined;
    const { table } = this;
    const isPartial = shapeOf(stored) === table.schema.shape && !table.mayBeUnfit(key);
    const row = isPartial ? this.reader?.read(stored, this.offset) : undefined;
    if (row === undefined) return this.pick(key, table.get(key, stored));
    // A default is added at the end, so the fields have to be put in order again.
    return addDefaults(this.defaults, row) ? this.pick(key, row) : inProgramRealm(row);
  }

  private pick(key: string, row: unknown): unknown {
    const { schema } = this.table;
    if (!isPlainObject(row))
      throw new TypeError(
        `${titleOf({ table: schema.name, key, value: row })} is not an object, so it cannot be read with "fields"`,
      );
    const picked: Record<string, unknown> = {};
    for (const name of this.names)
      if (Object.hasOwn(row, name)) picked[name] = row[name];
      else if (name.includes('.') && Object.hasOwn(row, name.split('.')[0]!))
        throw unknownField(schema, name);
    return inProgramRealm(picked);
  }
}
