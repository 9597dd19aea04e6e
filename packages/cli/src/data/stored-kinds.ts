/* Where no schema names the type of a field, the table's rows show what its handlers expect. */
import type { EngineAdmin, TableRow, ValueType } from '@coterie/sdk/define';
import { LineError } from './json-values.js';
import { SAMPLE_ROWS, kindOf } from './kind-check.js';
import type { NumberedRow } from './row-batches.js';

/** Each search may scan the whole table, and the rows of a file may have any number of field names. */
const MAX_SEARCHES = 16;
/** The type in `--type` that produces each kind. */
export const TYPES: Readonly<Record<string, string>> = {
  'a string': 'string',
  'a number': 'number',
  'a bigint': 'bigint',
  'a boolean': 'boolean',
  'a Date': 'date',
};

/** What the stored rows have at one path. */
export class Place {
  readonly kinds = new Set<string>();
  readonly fields = new Map<string, Place>();
  items: Place | undefined;

  learn(value: unknown): void {
    if (value === null || value === undefined) return;
    this.kinds.add(kindOf(value));
    if (Array.isArray(value)) for (const item of value) (this.items ??= new Place()).learn(item);
    for (const [name, field] of fieldsOf(value)) this.field(name).learn(field);
  }

  field(name: string): Place {
    if (!this.fields.has(name)) this.fields.set(name, new Place());
    return this.fields.get(name)!;
  }
}

/** Finds the fields of imported rows that have another type than in the stored rows. */
export class StoredKinds {
  private readonly root = new Place();
  private readonly searched = new Set<string>();

  /**
   * @param samples the first rows of the table
   * @param named the types that the user has named, and which are therefore meant
   */
  constructor(
    private readonly samples: readonly TableRow[],
    private readonly rowType: ValueType,
    private readonly named: ReadonlyMap<string, string>,
  ) {
    for (const { row, shape } of samples) if (shape === undefined) this.root.learn(row);
  }

  /** Looks beyond the samples for the top-level fields of these rows in which no sample has a value. */
  async search(admin: Pick<EngineAdmin, 'find'>, table: string, rows: readonly TableRow[]): Promise<void> {
    if (this.samples.length < SAMPLE_ROWS) return;
    const { root, searched, rowType } = this;
    for (const { row, shape } of rows)
      for (const [name, value] of shape === undefined ? fieldsOf(row) : []) {
        if (searched.size === MAX_SEARCHES) return;
        if ((root.fields.get(name)?.kinds.size ?? 0) > 0 || value === null || value === undefined) continue;
        if (searched.has(name) || this.named.has(name) || typeOfField(rowType, name).types !== undefined)
          continue;
        searched.add(name);
        const { items } = await admin.find(table, [[name, '!=', null]], { limit: SAMPLE_ROWS });
        for (const found of items)
          if (found.shape === undefined) root.field(name).learn(new Map(fieldsOf(found.row)).get(name));
      }
  }

  /** A row with a `shape` has yet to be migrated, so it is not compared. */
  faultsOf({ line, row, shape }: NumberedRow): LineError[] {
    const faults: LineError[] = [];
    if (shape !== undefined || this.samples.length === 0) return faults;
    const visit = (value: unknown, place: Place | undefined, type: ValueType, path: string): void => {
      if (place === undefined || place.kinds.size === 0 || value === null || value === undefined) return;
      const message = path === '' || type.types !== undefined ? undefined : this.faultAt(path, value, place);
      if (message !== undefined) faults.push(new LineError(line, message, message, path));
      if (Array.isArray(value)) for (const item of value) visit(item, place.items, type.items ?? {}, path);
      for (const [name, field] of fieldsOf(value))
        visit(field, place.fields.get(name), typeOfField(type, name), path === '' ? name : `${path}.${name}`);
    };
    visit(row, this.root, this.rowType, '');
    return faults;
  }

  private faultAt(path: string, value: unknown, { kinds }: Place): string | undefined {
    const kind = kindOf(value);
    if (kinds.has(kind)) return undefined;
    const own = TYPES[kind] ?? 'json';
    const named = this.named.get(path)?.replace('utc', 'date');
    if (named === own || named === 'json') return undefined;
    const [usual = ''] = kinds;
    const wanted = TYPES[usual] ?? (kind === 'a string' && /list|object/.test(usual) ? 'json' : undefined);
    const isConvertible = wanted !== undefined && typeof value !== 'object' && typeof value !== 'boolean';
    const remedy = isConvertible ? `Convert it with --type ${path}=${wanted}` : 'Correct it';
    return `the field "${path}" is ${kind}, and in the table's rows ${[...kinds].join(' or ')}. ${remedy}, or add --type ${path}=${own} if the table is meant to have such values too`;
  }
}

export function typeOfField({ fields, items = {} }: ValueType, name: string): ValueType {
  return fields?.get(name) ?? items;
}

export function fieldsOf(value: unknown): [string, unknown][] {
  return typeof value === 'object' && kindOf(value) === 'an object' ? Object.entries(value!) : [];
}
