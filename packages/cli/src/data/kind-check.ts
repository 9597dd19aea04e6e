import { Flags, paint, printable } from '@coterie/cli-kit';
import type { EngineAdmin, EngineInspector, TableRow } from '@coterie/sdk/define';
import { describedTable } from './table-names.js';

export const SAMPLE_ROWS = 20;
const MAX_FIELDS = 1000;
/** The samples disagree, so any kind may be meant. */
const MIXED = '';

export const ANY_KEY_FLAG = Flags.boolean({
  summary:
    "Also accept a key of another type or length than the table's keys, unless the table declares its key",
  default: false,
});

/**
 * Finds keys, rows and fields of another kind than the table has. Types exist only in the compiler, so its rows are the
 * only evidence.
 */
export class KindCheck {
  /** The first rows of the table. */
  readonly samples: TableRow[] = [];
  private readonly kinds = new Map<string, string>();
  private readonly storedKeys = new Set<string>();
  private declaresKey = false;
  private hasSample = false;
  /** The last row whose parts were compared. */
  private compared: TableRow | undefined;

  /** Takes the first rows of the table as the sample. */
  static async of(inspector: EngineInspector, admin: EngineAdmin, table: string): Promise<KindCheck> {
    const check = new KindCheck();
    const { items } = await inspector.rows(table, { limit: SAMPLE_ROWS });
    // The inspector shows rows in the shapes in which they are stored.
    for (const row of await Promise.all(items.map(({ key }) => admin.get(table, key))))
      if (row !== undefined) check.samples.push(row);
    for (const row of check.samples) check.learn(row);
    check.declaresKey = (await describedTable(admin, table))?.key !== undefined;
    for (const { key } of items) check.storedKeys.add(keyKindOf(key));
    return check;
  }

  /**
   * Returns why a key does not belong into the table. A range of the table's own keys would never find its row.
   * @param isSought whether the key only finds a row, so that the table never checks it
   */
  keyFault(key: unknown, isSought = false): string | undefined {
    // A table that declares its key checks each key itself, and its stored keys may be the wrong ones.
    if (this.declaresKey && !isSought) return undefined;
    const kind = keyKindOf(key);
    if (this.storedKeys.size === 0 || this.storedKeys.has(kind)) return undefined;
    return `the key is ${kind}, and in the table's rows ${[...this.storedKeys].join(' or ')}. Correct the key, or add --any-key if the table is meant to have such keys too`;
  }

  /** Returns the first of these fields whose value in a stored row is not that row's key, or that part of it. */
  foreignKeyField(fields: readonly string[]): string | undefined {
    return fields.find((field, at) =>
      this.samples.some(({ key, row }) => {
        const value: unknown = kindOf(row) === 'an object' ? Reflect.get(row as object, field) : undefined;
        const part: unknown = fields.length > 1 && Array.isArray(key) ? key[at] : key;
        // A table may store the row with the id 7 under the key "7".
        return value !== undefined && String(value) !== String(part);
      }),
    );
  }

  /**
   * Returns a warning for each part of the row that differs, once for each part. In an empty table, the first row is
   * the sample.
   */
  warnings(row: TableRow): string[] {
    if (!this.hasSample) this.learn(row);
    if (this.compared !== undefined && hasSameKinds(row, this.compared)) return [];
    this.compared = row;
    return this.differences(partsOf(row));
  }

  /** Like {@link warnings}, for fields that are merged into existing rows. */
  fieldWarnings(fields: object): string[] {
    return this.differences(partsOf({ key: undefined, row: fields }).slice(1));
  }

  private differences(parts: ReturnType<typeof partsOf>): string[] {
    return parts.flatMap(([part, kind]) => {
      const usual = this.kinds.get(part) ?? MIXED;
      if (usual === MIXED || usual === kind) return [];
      this.kinds.set(part, MIXED);
      const effect = part === 'the key' ? ', so it never replaces one of them' : '';
      return `${part} is ${kind}, and in other rows ${usual}${effect}`;
    });
  }

  private learn(row: TableRow): void {
    this.hasSample = true;
    for (const [part, kind] of partsOf(row))
      this.kinds.set(part, (this.kinds.get(part) ?? kind) === kind ? kind : MIXED);
  }
}

export function warning(message: string): void {
  process.stderr.write(`${paint.warn('warning')}: ${printable(message)}\n`);
}

/** A row with a `shape` has yet to be migrated, so only its key can be compared. */
function partsOf({ key, row, shape }: TableRow): (readonly [part: string, kind: string])[] {
  const parts: (readonly [string, string])[] = [['the key', keyKindOf(key)]];
  if (shape !== undefined) return parts;
  parts.push(['the row', kindOf(row)]);
  if (kindOf(row) !== 'an object') return parts;
  for (const [name, field] of Object.entries(row as object).slice(0, MAX_FIELDS))
    if (field !== null && field !== undefined) parts.push([`the field "${name}"`, kindOf(field)]);
  return parts;
}

/** Whether each of {@link partsOf} the first row is surely a part of the second one too. This builds no texts for names. */
function hasSameKinds(first: TableRow, second: TableRow): boolean {
  if (keyKindOf(first.key) !== keyKindOf(second.key)) return false;
  if (first.shape !== undefined) return true;
  if (second.shape !== undefined || kindOf(first.row) !== 'an object' || kindOf(second.row) !== 'an object')
    return false;
  const [fields, others] = [first.row, second.row] as [Record<string, unknown>, Record<string, unknown>];
  const [names, otherNames] = [Object.keys(fields), Object.keys(others)];
  return names.every((name, at) => name === otherNames[at] && isSameKind(fields[name], others[name]));
}

function isSameKind(first: unknown, second: unknown): boolean {
  return typeof first === typeof second && (typeof first !== 'object' || kindOf(first) === kindOf(second));
}

function keyKindOf(key: unknown): string {
  return Array.isArray(key) ? `[${key.map(kindOf).join(', ')}]` : kindOf(key);
}

export function kindOf(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  if (typeof value !== 'object') return `a ${typeof value}`;
  if (Array.isArray(value)) return 'a list';
  if (value instanceof Uint8Array) return 'bytes';
  const type = [Date, Map, Set].find((each) => value instanceof each);
  return type === undefined ? 'an object' : `a ${type.name}`;
}
