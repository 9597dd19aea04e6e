import { parsePlainJson, type ValueType } from '@coterie/sdk/define';
import { attempt } from '@coterie/sdk/internal';
import { usage } from '../engines/defined-engine.js';
import { startOf } from '../graphemes.js';
import { CellMeanings, type Cell } from './cell-meanings.js';
import { digitsOf, withoutMarks } from './number-texts.js';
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
  readonly cell: Cell;
}

/** A field cannot be converted. All errors of one `kind` have the same remedy. */
export class FieldError extends Error {
  constructor(
    message: string,
    readonly kind: string,
    readonly field: string,
    /** Whether the remedy may also change the meaning of earlier rows. */
    readonly concernsFile = false,
  ) {
    super(message);
  }
}

/** Where a value comes from. */
export interface Source {
  /** Set for CSV. There every value is text, so text does not show that a string is meant. */
  readonly separator?: string | undefined;
  /** Whether the row comes from another tool, which may write names in another case, and null for a missing field. */
  readonly isForeign?: boolean | undefined;
  /** Whether numbers may be marked, because a double would lose some of their digits. */
  readonly isMarked?: boolean;
  /** Whether the fields are merged into a row. A field without a value is then set to undefined, which removes it. */
  readonly isMerge?: boolean | undefined;
  /** The path of the innermost list that contains the value. */
  readonly listPath?: string;
  /** If set, it receives the faults, and each field at fault keeps its text. */
  readonly faults?: FieldError[] | undefined;
}

export interface ConversionOptions {
  readonly meanings?: CellMeanings;
  /** Whether all times may lose the digits beyond milliseconds. */
  readonly cutsTimes?: boolean | undefined;
  readonly warn?: (message: string) => void;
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
  readonly meanings: CellMeanings;
  /** Whether a number may become a string, which needs the number's own digits. */
  readonly keepsDigits: boolean;
  /** In a merge: the objects that were JSON text in the file, and those whose columns were all empty. */
  readonly origins = new WeakMap<object, 'text' | 'emptyCells'>();
  private readonly unused: Set<string>;
  private readonly paths = new Map<string, readonly string[]>();
  private readonly cut = new Set<string>();

  /** @param named one of {@link NAMED_TYPES} for each of some paths, which leave out the positions in arrays */
  constructor(
    private readonly rowType: ValueType = {},
    private readonly named: ReadonlyMap<string, string> = new Map(),
    private readonly options: ConversionOptions = {},
  ) {
    this.meanings = options.meanings ?? new CellMeanings();
    this.keepsDigits = [...named.values()].includes('string');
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
    return isUntyped && source.isMarked !== true ? row : this.converted(row, this.rowType, '', source);
  }

  /** Builds a row from the cells of a CSV record. @throws FieldError */
  ofCells(cells: readonly (readonly [column: string, cell: Cell])[], source: Source): Fields {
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
      const isEmpty = whole === undefined && group.every(({ cell }) => this.isNull(cell));
      // A merge must keep the fields of an object that have no column.
      const mayBeAbsent =
        source.isMerge !== true && (type.isOptional === true || type.types?.includes('null') === true);
      let value: unknown;
      if (whole !== undefined) value = this.ofCell(whole.cell, type, whole.name, source);
      else if (mayBeAbsent && isEmpty) value = type.types?.includes('null') === true ? null : undefined;
      else value = this.ofColumns(group, type, depth + 1, source);
      if (isEmpty && source.isMerge === true) this.origins.set(value as object, 'emptyCells');
      if (value !== undefined || source.isMerge === true) object[name] = value;
    }
    return object;
  }

  /** PostgreSQL and SQLite write NULL as an empty cell without quotes. */
  private isNull(cell: Cell): boolean {
    return (cell.text === '' && !cell.isQuoted) || this.meanings.isNullWord(cell);
  }

  private ofCell(cell: Cell, type: ValueType, path: string, source: Source): unknown {
    this.unused.delete(path);
    const { text, isQuoted } = cell;
    const { types, isOptional } = type;
    const named = this.named.get(path);
    const takesText = named === undefined ? (types?.includes('string') ?? true) : named === 'string';
    if (text !== '' && !this.meanings.isNullWord(cell)) {
      const mayBeNull = isOptional === true || (types?.includes('null') ?? true);
      const doubt = this.meanings.doubtOf(cell, { hasTabs: source.separator === '\t', mayBeNull, takesText });
      if (doubt === undefined) return this.converted(text, type, path, source);
      // JSON would double the backslashes, which are the point here.
      const message = `the field "${path}" has '${startOf(text, MAX_QUOTED_CHARS)}', which ${doubt}`;
      return failed(new FieldError(message, `${path} ${doubt}`, path, true), text, source);
    }
    const isEmptyText = text === '' && takesText;
    if (isEmptyText && (isQuoted || this.meanings.hasNullWord)) return '';
    if (types?.includes('null') === true) return null;
    if (mayLack(type, source)) return undefined;
    if (isEmptyText) return '';
    if (types === undefined) return null;
    const remedy =
      isOptional === true ? ', because a merge applies no default' : ', or make the field optional';
    const message = `the field "${path}" is ${text === '' ? 'empty' : 'null'}, and the schema requires a value. Fill it in${remedy}`;
    return failed(new FieldError(message, message, path), text, source);
  }

  private converted(value: unknown, type: ValueType, path: string, source: Source): unknown {
    this.unused.delete(path);
    if (typeof value === 'object' && value !== null) return this.withParts(value, type, path, source);
    if (!['string', 'number', 'bigint'].includes(typeof value)) return value;
    try {
      const result = this.scalar(value as string | number | bigint, type, path, source);
      // A cell, or a column of SQLite, can hold JSON, whose own parts are converted in turn.
      if (typeof result !== 'object' || result === null) return result;
      if (source.isMerge === true && !(result instanceof Date)) this.origins.set(result, 'text');
      return this.withParts(result, type, path, { ...source, separator: undefined });
    } catch (error) {
      if (!(error instanceof TextError)) throw error;
      const digits = digitsOf(value);
      const start = startOf(digits ?? String(value), MAX_QUOTED_CHARS);
      const text = typeof value === 'string' && digits === undefined ? JSON.stringify(start) : start;
      const remedy = error.acceptedAs === 'utc' ? 'if the times are in UTC, add' : 'else add';
      const flag = error.acceptedAs === undefined ? '' : `, or ${remedy} --type ${path}=${error.acceptedAs}`;
      const message =
        path === ''
          ? `the row is ${text}, which ${error.message}`
          : `the field "${path}" has ${text}, which ${error.message}${flag}`;
      return failed(new FieldError(message, `${path} ${error.message}`, path), digits ?? value, source);
    }
  }

  private withParts(value: object, type: ValueType, path: string, source: Source): object {
    const { fields, items = {} } = type;
    if (Array.isArray(value)) {
      // A merge replaces a list as a whole.
      const inList = { ...source, isMerge: false, listPath: path };
      return value.map((item) => this.converted(item, items, path, inList));
    }
    if (value instanceof Set || value instanceof Map) return withoutMarks(value) as object;
    if (Object.getPrototypeOf(value) !== Object.prototype) return value;
    const object = value as Fields;
    const isForeign = source.isForeign === true;
    for (const [given, field] of Object.entries(object)) {
      const name = isForeign ? filledField(object, type, given) : given;
      const own = fields?.get(name) ?? items;
      const result = this.converted(field, own, path === '' ? given : `${path}.${given}`, source);
      const isAbsent =
        isForeign && result === null && own.types?.includes('null') === false && mayLack(own, source);
      if (isAbsent || name !== given) delete object[given];
      if (!isAbsent) object[name] = result;
      else if (source.isMerge === true) object[name] = undefined;
    }
    return object;
  }

  private scalar(value: string | number | bigint, type: ValueType, path: string, source: Source): unknown {
    const { types } = type;
    // The items of a list share its path, but only the list itself is to be read as JSON.
    const named =
      this.named.get(path) === 'json' && source.listPath === path ? undefined : this.named.get(path);
    const digits = digitsOf(value);
    if (digits !== undefined) {
      if (named === 'string') return digits;
      const number = attempt(() => parsePlainJson(digits, { exact: true }) as number);
      if (number !== undefined) return this.scalar(number, type, path, source);
      if (named === undefined ? types?.includes('bigint') === true : named === 'bigint')
        return bigintOf(digits);
      const isBigint = /^-?\d+$/.test(digits) && types?.includes('string') !== true;
      throw new TextError(
        'would be rounded as a number. Export it as a string',
        isBigint ? 'bigint' : 'string',
      );
    }
    if (typeof value === 'bigint' && named === undefined) return value;
    if (typeof value === 'number' && (named === 'number' || named === 'json')) return value;
    const isOnlyList =
      types?.includes('array') === true && types.every((each) => each === 'array' || each === 'null');
    if (isOnlyList && BRACES.test(String(value)))
      throw new TextError(
        'is not a list in JSON, such as ["a","b"]. If it is an array of PostgreSQL, export the table as JSON, with row_to_json',
      );
    if (named !== undefined) return this.read(value, named, path, source);
    const isOwnType = types?.includes(typeof value) ?? true;
    if (types === undefined || (isOwnType && source.separator === undefined)) return value;
    const wanted = types.filter((each) => CONVERTIBLE.includes(each));
    if (typeof value === 'string' && types.some((each) => each === 'object' || each === 'array'))
      if ((wanted.length === 0 && !isOwnType) || /^\s*[[{]/.test(value)) wanted.push('json');
    const readings = new Map<string, unknown>(isOwnType ? [['string', value]] : []);
    let failure: TextError | undefined;
    for (const each of wanted)
      try {
        readings.set(each, this.read(value, each, path, source));
      } catch (error) {
        failure ??= error as TextError;
      }
    const names = [...readings.keys()];
    if (names.length > 1)
      throw new TextError(
        `the schema accepts as ${names.join(' and as ')}. Choose with --type ${path}=${names[0]} or ${path}=${names[1]}`,
      );
    if (names.length === 1) return readings.get(names[0]!);
    if (typeof value === 'number' && wanted.length === 0 && types.includes('string'))
      throw new TextError('is a number, and the schema wants a string. Put it in quotes', 'string');
    // The schema itself names the fault of a value that is no candidate for a conversion.
    if (failure === undefined || types.includes('enum')) return value;
    throw failure;
  }

  private read(value: string | number | bigint, type: string, path: string, source: Source): unknown {
    if (type === 'string') return String(value);
    const text = String(value).trim();
    const isNamed = this.named.has(path);
    // Spreadsheets avoid the comma as a separator in the countries in which it marks decimals.
    if (type === 'number') return numberOf(text, (source.separator ?? ',') !== ',' && !isNamed);
    // Such a large number was written with an exponent, and its last digits are not known.
    const isRounded = typeof value === 'number' && !Number.isSafeInteger(value);
    if (type === 'bigint') return bigintOf(isRounded ? value.toExponential() : text);
    if (type === 'boolean') return booleanOf(text);
    if (type === 'json') {
      const json = jsonOf(text, this.keepsDigits);
      return digitsOf(json) === undefined ? json : numberOf(text);
    }
    const { cutsTimes, warn } = this.options;
    const onCut = (): void => {
      if (!this.cut.has(path)) warn?.(`the times in the field "${path}" are cut to milliseconds`);
      this.cut.add(path);
    };
    return dateOf(text, { isUtc: type === 'utc', onCut: isNamed || cutsTimes === true ? onCut : undefined });
  }
}

/** A merge that removed a field with a default would replace the stored value with that default. */
function mayLack({ isOptional, hasDefault }: ValueType, { isMerge }: Source): boolean {
  if (isOptional !== true || isMerge !== true) return isOptional === true;
  if (hasDefault === undefined)
    throw new TypeError(
      'the line clears a field, and a node of release 0.1.11 does not say whether that field has a default. Upgrade the node first',
    );
  return !hasDefault;
}

/** Throws the error, unless the source collects its faults. */
function failed(error: FieldError, value: unknown, { faults }: Source): unknown {
  if (faults === undefined) throw error;
  faults.push(error);
  return value;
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
