import type { ValueType } from '@coterie/sdk/define';
import { usage } from '../engines/defined-engine.js';
import { startOf } from '../graphemes.js';
import { TextError, bigintOf, booleanOf, dateOf, jsonOf, numberOf } from './text-values.js';

const NAMED_TYPES = ['date', 'utc', 'number', 'bigint', 'boolean', 'json', 'string'];
const CONVERTIBLE = ['date', 'number', 'bigint', 'boolean'];
const MAX_QUOTED_CHARS = 60;
/** Text in braces, except for the notation of `coterie export`. */
const BRACES = /^\s*\{(?!\s*"\$"\s*:)/;

type Fields = Record<string, unknown>;

interface Column {
  readonly name: string;
  readonly path: readonly string[];
  readonly cell: string | null;
}

/** A field cannot be converted. All errors of one `kind` have the same remedy. */
export class FieldError extends Error {
  constructor(
    message: string,
    readonly kind: string,
  ) {
    super(message);
  }
}

/** Where a value comes from. */
export interface Source {
  /** In CSV every value is text, so text does not show that a string is meant. */
  readonly isCsv?: boolean;
  /** Whether the row comes from another tool, which may write names in another case, and null for a missing field. */
  readonly isForeign?: boolean | undefined;
  /** Whether a point in a number may group thousands. */
  readonly mayGroup?: boolean;
  /** Whether the JSON had integers beyond the range of a number, which have been read as bigints. */
  readonly hasLongIntegers?: boolean;
}

/** Reads the values of `--type`. @throws CoterieError COTERIE_E_USAGE */
export function namedTypesOf(flags: readonly string[]): Map<string, string> {
  return new Map(
    flags.map((flag) => {
      const [, field, type = ''] = /^(.+)=(\w+)$/s.exec(flag) ?? [];
      if (NAMED_TYPES.includes(type.toLowerCase())) return [field!, type.toLowerCase()];
      throw usage(`--type takes FIELD=TYPE, where TYPE is one of ${NAMED_TYPES.join(', ')}, not "${flag}"`);
    }),
  );
}

/** Converts the text in rows to the types that the table's schema wants, or that the user has named. */
export class Conversion {
  private readonly unused: Set<string>;
  private readonly paths = new Map<string, readonly string[]>();
  private readonly cut = new Set<string>();

  /** @param named one of {@link NAMED_TYPES} for each of some paths, which leave out the positions in arrays */
  constructor(
    private readonly rowType: ValueType = {},
    private readonly named: ReadonlyMap<string, string> = new Map(),
    private readonly warn: (message: string) => void = () => undefined,
  ) {
    this.unused = new Set(named.keys());
  }

  /** The named fields that no row has had so far. */
  get unusedNames(): string[] {
    return [...this.unused];
  }

  /** Changes the row in place. @throws FieldError */
  ofJson(row: unknown, source: Source = {}): unknown {
    const { types, fields, items } = this.rowType;
    const isUntyped = (types ?? fields ?? items) === undefined && this.named.size === 0;
    return isUntyped && source.hasLongIntegers !== true ? row : this.converted(row, this.rowType, '', source);
  }

  /**
   * Builds a row from the cells of a CSV record. A cell is null if it is empty and has no quotes.
   * @throws FieldError
   */
  ofCells(cells: readonly (readonly [column: string, cell: string | null])[], source: Source): Fields {
    const columns = cells.map(([name, cell]) => ({ name, cell, path: this.pathOf(name) }));
    return this.ofColumns(columns, this.rowType, 0, source);
  }

  /**
   * Returns the field that a column fills. Its name may differ from the schema's in case, and a name with dots is a path
   * if the schema has such a nested field.
   */
  pathOf(column: string): readonly string[] {
    const found = (names: readonly string[]): string[] | undefined => {
      const path: string[] = [];
      let { fields } = this.rowType;
      for (const name of names) {
        const declared = declaredName(fields, name);
        if (declared === undefined) return undefined;
        path.push(declared);
        ({ fields } = fields!.get(declared)!);
      }
      return path;
    };
    if (!this.paths.has(column))
      this.paths.set(column, found([column]) ?? found(column.split('.')) ?? [column]);
    return this.paths.get(column)!;
  }

  private ofColumns(
    columns: readonly Column[],
    { fields, items = {} }: ValueType,
    depth: number,
    source: Source,
  ): Fields {
    const groups = new Map<string, Column[]>();
    for (const column of columns) {
      const name = column.path[depth]!;
      if (groups.get(name)?.push(column) === undefined) groups.set(name, [column]);
    }
    const object: Fields = {};
    for (const [name, group] of groups) {
      const type = fields?.get(name) ?? items;
      const whole = group.find(({ path }) => path.length === depth + 1);
      if (whole !== undefined && group.length > 1)
        throw new TypeError(
          `the columns ${group.map((each) => each.name).join(' and ')} fill the same field. Remove one of them`,
        );
      const mayBeAbsent = type.isOptional === true || type.types?.includes('null') === true;
      let value: unknown;
      if (whole !== undefined) value = this.ofCell(whole.cell, type, whole.name, source);
      else if (mayBeAbsent && group.every(({ cell }) => cell === null))
        value = this.ofCell(null, type, name, source);
      else value = this.ofColumns(group, type, depth + 1, source);
      if (value !== undefined) object[name] = value;
    }
    return object;
  }

  private ofCell(cell: string | null, type: ValueType, path: string, source: Source): unknown {
    if (cell !== null && cell !== '') return this.converted(cell, type, path, source);
    this.unused.delete(path);
    const named = this.named.get(path);
    const { types, isOptional } = type;
    const isText = named === undefined ? (types?.includes('string') ?? true) : named === 'string';
    if (cell === '' && isText) return '';
    if (types?.includes('null') === true) return null;
    if (isOptional === true) return undefined;
    if (isText) return '';
    if (types === undefined) return null;
    const message = `the field "${path}" is empty, and the schema requires a value. Fill it in, or make the field optional`;
    throw new FieldError(message, message);
  }

  private converted(value: unknown, type: ValueType, path: string, source: Source): unknown {
    this.unused.delete(path);
    if (typeof value === 'object' && value !== null) return this.withParts(value, type, path, source);
    if (!['string', 'number', 'bigint'].includes(typeof value)) return value;
    try {
      const result = this.scalar(value as string | number | bigint, type, path, source);
      // A cell, or a column of SQLite, can hold JSON, whose own parts are converted in turn.
      return typeof result === 'object' && result !== null
        ? this.withParts(result, type, path, { isForeign: source.isForeign })
        : result;
    } catch (error) {
      if (!(error instanceof TextError)) throw error;
      const text =
        typeof value === 'string'
          ? JSON.stringify(startOf(value, MAX_QUOTED_CHARS))
          : startOf(String(value), MAX_QUOTED_CHARS);
      const remedy =
        { utc: 'if the times are in UTC, add', date: 'add' }[error.acceptedAs ?? ''] ?? 'else add';
      const flag = error.acceptedAs === undefined ? '' : `, or ${remedy} --type ${path}=${error.acceptedAs}`;
      throw new FieldError(
        `the field "${path}" has ${text}, which ${error.message}${flag}`,
        `${path} ${error.message}`,
      );
    }
  }

  private withParts(value: object, type: ValueType, path: string, source: Source): object {
    const { fields, items = {} } = type;
    if (Array.isArray(value)) return value.map((item) => this.converted(item, items, path, source));
    if (Object.getPrototypeOf(value) !== Object.prototype) return value;
    const object = value as Fields;
    const isForeign = source.isForeign === true;
    for (const [given, field] of Object.entries(object)) {
      const name = isForeign ? filledField(object, type, given) : given;
      const own = fields?.get(name) ?? items;
      const result = this.converted(field, own, path === '' ? given : `${path}.${given}`, source);
      const isAbsent =
        isForeign && result === null && own.isOptional === true && own.types?.includes('null') === false;
      if (isAbsent || name !== given) delete object[given];
      if (!isAbsent) object[name] = result;
    }
    return object;
  }

  private scalar(
    value: string | number | bigint,
    { types }: ValueType,
    path: string,
    source: Source,
  ): unknown {
    const named = this.named.get(path);
    if (typeof value === 'bigint' && named === undefined) {
      if (source.hasLongIntegers !== true || types?.includes('bigint') === true) return value;
      throw new TextError('would be rounded as a number. Export it as a string', 'bigint');
    }
    if (typeof value === 'number' && (named === 'number' || named === 'json')) return value;
    const isOnlyList =
      types?.includes('array') === true && types.every((each) => each === 'array' || each === 'null');
    if (isOnlyList && BRACES.test(String(value)))
      throw new TextError(
        'is not a list in JSON, such as ["a","b"]. If it is an array of PostgreSQL, export the table as JSON, with row_to_json',
      );
    if (named !== undefined) return this.read(String(value), named, path, source);
    const isOwnType = types?.includes(typeof value) ?? true;
    if (types === undefined || (isOwnType && source.isCsv !== true)) return value;
    const wanted = types.filter((each) => CONVERTIBLE.includes(each));
    if (typeof value === 'string' && types.some((each) => each === 'object' || each === 'array'))
      if ((wanted.length === 0 && !isOwnType) || /^\s*[[{]/.test(value)) wanted.push('json');
    const readings = new Map<string, unknown>(isOwnType ? [['string', value]] : []);
    let failure: TextError | undefined;
    for (const each of wanted)
      try {
        readings.set(each, this.read(String(value), each, path, source));
      } catch (error) {
        failure ??= error as TextError;
      }
    const names = [...readings.keys()];
    if (names.length > 1)
      throw new TextError(
        `the schema accepts as ${names.join(' and as ')}. Choose with --type ${path}=${names[0]} or ${path}=${names[1]}`,
      );
    if (names.length === 1) return readings.get(names[0]!);
    // The schema itself names the fault of a value that is no candidate for a conversion.
    if (failure === undefined || types.includes('enum')) return value;
    throw failure;
  }

  private read(whole: string, type: string, path: string, { mayGroup }: Source): unknown {
    if (type === 'string') return whole;
    const text = whole.trim();
    const isNamed = this.named.has(path);
    if (type === 'number') return numberOf(text, mayGroup === true && !isNamed);
    if (type === 'bigint') return bigintOf(text);
    if (type === 'boolean') return booleanOf(text);
    if (type === 'json') return jsonOf(text);
    const onCut = (): void => {
      if (!this.cut.has(path)) this.warn(`the times in the field "${path}" are cut to milliseconds`);
      this.cut.add(path);
    };
    return dateOf(text, { isUtc: type === 'utc', onCut: isNamed ? onCut : undefined });
  }
}

/** Returns the declared field with this name, or else the only one whose name differs just in case. */
function declaredName(fields: ValueType['fields'], name: string): string | undefined {
  if (fields?.has(name) === true) return name;
  const alike = [...(fields?.keys() ?? [])].filter((each) => each.toLowerCase() === name.toLowerCase());
  return alike.length === 1 ? alike[0] : undefined;
}

/** A field keeps its name if the declared one is taken, or if the schema accepts the object as it is. */
function filledField(object: Fields, { fields, items }: ValueType, given: string): string {
  const name = declaredName(fields, given);
  if (name === undefined || Object.hasOwn(object, name)) return given;
  return items !== undefined && fields!.get(name)!.isOptional === true ? given : name;
}
