/* What a line of a merge means can depend on the row that it changes, so such a line is compared with that row. */
import type { EngineAdmin, ValueType } from '@coterie/sdk/define';
import type { Conversion } from './conversion.js';
import { LineError } from './json-values.js';
import { kindOf } from './kind-check.js';
import type { NumberedRow } from './row-batches.js';
import { Place, TYPES, fieldsOf, typeOfField } from './stored-kinds.js';
import { READ_WINDOW, inWindows } from './table-merge.js';

type Fields = Record<string, unknown>;
type Report = (path: string, message: string) => void;

const NUMBER = /^\s*([+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?|NaN|-?Infinity)\s*$/i;
/** How `coterie sql` or a cell writes a value of each kind, if not as that kind. */
const SPELLINGS: Readonly<Record<string, RegExp>> = {
  'a number': NUMBER,
  'a bigint': /^-?\d+$/,
  'a boolean': /^(true|false|[tf01])$/i,
  'a Date': /^([+-]\d\d)?\d{4}-\d\d-\d\d|^Invalid Date$/,
  'an object': /^\s*\{/,
  'a list': /^\s*\[/,
  'a Set': /^\s*\[/,
  'a Map': /^\s*\[/,
  bytes: /^([\da-z+/]{4})*([\da-z+/]{2}(==)?|[\da-z+/]{3}=)?$/i,
};
const JSON_KIND = /^(a number|a boolean|an object|a list)$/;

export class MergeCheck {
  /** @param named the types that the user has named, and which are therefore meant */
  constructor(
    private readonly rowType: ValueType,
    private readonly named: ReadonlyMap<string, string>,
    private readonly origins: Conversion['origins'],
  ) {}

  /** Returns the faults of these rows. It also takes the objects out of them that only empty values would create. */
  async run(
    admin: Pick<EngineAdmin, 'get'>,
    table: string,
    rows: readonly NumberedRow[],
  ): Promise<Map<NumberedRow, LineError[]>> {
    const faults = new Map<NumberedRow, LineError[]>();
    const doubtful = rows.filter(({ row }) => this.dependsOnRow(row, this.rowType));
    await inWindows(doubtful, READ_WINDOW, async (numbered) => {
      const stored = await admin.get(table, numbered.key);
      // The merge itself counts a missing row, and refuses one that cannot be migrated.
      if (stored === undefined || stored.shape !== undefined) return;
      const own: LineError[] = [];
      this.compareFields(numbered.row as Fields, stored.row, this.rowType, '', (path, message) =>
        own.push(new LineError(numbered.line, message, message, path)),
      );
      faults.set(numbered, own);
    });
    return faults;
  }

  private dependsOnRow(value: unknown, type: ValueType): boolean {
    if (Array.isArray(value))
      return isOpen(type) || value.some((item) => this.dependsOnRow(item, type.items ?? {}));
    if (typeof value === 'string' || typeof value === 'number') return isOpen(type);
    return fieldsOf(value).some(
      ([name, field]) =>
        name.includes('.') ||
        this.origins.has(field as object) ||
        this.isBlank(field) ||
        this.dependsOnRow(field, typeOfField(type, name)),
    );
  }

  /** Whether the value is an object that only clears fields. */
  private isBlank(value: unknown): boolean {
    const fields = fieldsOf(value);
    return (
      this.origins.get(value as object) === 'emptyCells' ||
      (fields.length > 0 && fields.every(([, field]) => field === undefined || this.isBlank(field)))
    );
  }

  /** @param isInText whether the object comes from a JSON text, which reads like the whole new value */
  private compareFields(
    change: Fields,
    stored: unknown,
    type: ValueType,
    prefix: string,
    report: Report,
    isInText = false,
  ): void {
    const old = new Map(fieldsOf(stored));
    for (const [name, value] of isInText ? old : [])
      if (value !== undefined && !Object.hasOwn(change, name))
        report(
          prefix + name,
          `the JSON text lacks "${prefix + name}", which the stored row has. To keep that field, include it, as json_set does. To remove it, give it the value {"$":"undefined"}`,
        );
    for (const [name, value] of Object.entries(change)) {
      const [path, before, own] = [prefix + name, old.get(name), typeOfField(type, name)];
      const isNewColumn =
        prefix === '' && !old.has(name) && (type.fields?.get(name) ?? type.items) === undefined;
      if (isNewColumn && isObject(old.get(name.split('.')[0]!)))
        report(
          path,
          `"${path}" would become a field with a dot in its name, because no schema has that path. To change a nested field, import JSON with a nested object`,
        );
      else if (!isObject(value)) {
        const place = new Place();
        place.learn(before);
        this.compareKinds(value, place, own, path, report);
      } else if (isObject(before)) {
        const isText = isInText || this.origins.get(value) === 'text';
        this.compareFields(value, before, own, `${path}.`, report, isText);
      } else if (this.isBlank(value)) delete change[name];
      else this.compareFields(value, undefined, own, `${path}.`, report);
    }
  }

  /** Finds the values that look like one of the stored kind, but have lost their type on the way. */
  private compareKinds(
    value: unknown,
    place: Place | undefined,
    type: ValueType,
    path: string,
    report: Report,
  ): void {
    if (place === undefined) return;
    const kind = kindOf(value);
    // The items of a list may have several kinds, and JSON keeps its own ones apart.
    const lost = [...place.kinds].find(
      (stored) => !(place.kinds.has(kind) && JSON_KIND.test(stored)) && maySpell(value, stored),
    );
    const own = TYPES[kind];
    if (lost !== undefined && isOpen(type) && (own === undefined || this.named.get(path) !== own)) {
      const wanted = TYPES[lost] ?? (JSON_KIND.test(lost) ? 'json' : undefined);
      const remedy = wanted === undefined ? '' : `, or import such rows apart with --type ${path}=${wanted}`;
      const consent = own === undefined ? '' : `. If the type is meant to change, add --type ${path}=${own}`;
      report(
        path,
        `the field "${path}" is ${kind}, and in the stored row ${lost}. Write it as "coterie export" does${remedy}${consent}`,
      );
    }
    if (Array.isArray(value))
      for (const item of value) this.compareKinds(item, place.items, type.items ?? {}, path, report);
    for (const [name, field] of fieldsOf(value))
      this.compareKinds(field, place.fields.get(name), typeOfField(type, name), `${path}.${name}`, report);
  }
}

/** Whether the schema leaves a choice between types. */
function isOpen({ types }: ValueType): boolean {
  return types === undefined || types.filter((type) => type !== 'null').length > 1;
}

function isObject(value: unknown): value is Fields {
  return kindOf(value) === 'an object';
}

function maySpell(value: unknown, kind: string): boolean {
  if (Array.isArray(value)) return kind === 'a Set' || kind === 'a Map';
  const isCandidate =
    typeof value === 'string' || (typeof value === 'number' && (kind === 'a bigint' || kind === 'a boolean'));
  return isCandidate && SPELLINGS[kind]?.test(String(value)) === true;
}
