/*
 * Follows the values of a statement through the program that EXPLAIN shows (https://sqlite.org/opcode.html), to learn
 * what it compares and calculates. Instructions differ between versions of SQLite, which is why its version is pinned.
 */
import { attempt } from '@coterie/sdk/internal';
import { startOf } from '../graphemes.js';
import type { CopiedTable } from './engine-copy.js';
import { formOfText, nameOf, type Form } from './forms.js';
import { INSTANTS, INVALID_DATE } from './instants.js';
import { quoted, quotedText } from './names.js';
import type { Source, Value } from './sources.js';
import type { Sqlite, SqlValue } from './sqlite.js';
import { ITEM_COLUMNS, StoredValues, originOf } from './stored-values.js';
import type { Column } from './table-copy.js';

export interface Comparison {
  readonly left: Value;
  readonly right: Value;
  /** Each operator also stands for its negation. */
  readonly operator: '=' | '<' | '>';
  /** The type to which SQLite first converts both sides, if it can. */
  readonly affinity: 'number' | 'text' | undefined;
  readonly hasInstants: boolean;
}

export interface Operation {
  /** The name of a function in lower case, of an instruction such as `Divide`, `ToNumber` for a CAST, or `Sort` for the keys of a sort. */
  readonly name: string;
  readonly operands: readonly Value[];
  /** The arguments of a function, as far as they are literals. */
  readonly literals?: readonly (string | undefined)[];
}

export interface Program {
  readonly columns: Set<Column>;
  readonly comparisons: Comparison[];
  readonly operations: Operation[];
  readonly stored: StoredValues;
}

type Instruction = readonly [
  at: number,
  name: string,
  p1: number,
  p2: number,
  p3: number,
  p4: SqlValue,
  p5: number,
];

interface Register {
  readonly value: Value;
  /** The fields, if the register holds a record. */
  readonly record?: readonly Value[] | undefined;
  readonly affinity?: string | undefined;
}
type Registers = Map<number, Register>;

interface Cursor {
  fields: readonly Value[];
  /** The collation of each field of the key. */
  readonly key: readonly string[];
  readonly table?: CopiedTable | undefined;
  /** Present if the cursor reads the record in a register. */
  readonly register?: number;
}

const MAX_SHOWN_CHARS = 60;
const AFFINITY_MASK = 0x47;
const OPERATORS: Readonly<Record<string, Comparison['operator']>> = {
  Eq: '=',
  Ne: '=',
  Lt: '<',
  Ge: '<',
  Gt: '>',
  Le: '>',
};
/** The jumps with which CASE, `coalesce` and the like choose between values. */
const BRANCH = /^(Goto|NotNull|IsNull|If|IfNot|Eq|Ne|Lt|Ge|Gt|Le)$/;
export const ARITHMETIC = /^(Add|Subtract|Multiply|Divide|Remainder)$/;
const INTEGER_IN_P2 = /^(Rowid|IdxRowid|NewRowid|Count|Sequence|Not|BitNot|IsTrue|ZeroOrNull|OffsetLimit)$/;
const INTEGER_IN_P3 = /^(And|Or|BitAnd|BitOr|ShiftLeft|ShiftRight|Offset)$/;

const RESULTS: readonly (readonly [functions: RegExp, form: Form])[] = [
  [
    /^(count|(octet_|json_array_)?length|instr|unicode|sign|random|like|glob|row_number|(dense_)?rank|ntile)$/,
    'integer',
  ],
  [
    /^(avg|total|round|julianday|percent_rank|cume_dist|sqrt|pow(er)?|exp|ln|log\d*|mod|pi|a?(sin|cos|tan)[h2]?|degrees|radians)$/,
    'real',
  ],
  [
    /^(lower|upper|[lr]?trim|replace|printf|format|concat(_ws)?|group_concat|string_agg|hex|quote|char|typeof)$/,
    'text',
  ],
  [/^(time|current_time|timediff)$/, 'words'],
  [/^(date|current_date)$/, 'time 0000-00-00'],
  [/^(unhex|zeroblob|randomblob)$/, 'bytes'],
];

const computed = (form: Form, name = form === 'any' ? 'a value' : `computed ${nameOf(form)}`): Value => [
  { form, name },
];
const union = (a: Value = [], b: Value = []): Value => (a === b ? a : [...new Set([...a, ...b])]);

/** Text becomes a number in arithmetic, and may then be an integer. */
export function mayBeWhole(value: Value): boolean {
  return value.some(({ form }) => form !== 'real');
}

/** @param sql one valid statement */
export function programOf(sqlite: Sqlite, tables: readonly CopiedTable[], sql: string): Program {
  const instructions = sqlite.explain(sql) as unknown as Instruction[];
  const roots = sqlite.all('SELECT rootpage, name FROM sqlite_schema');
  const tracer = new Tracer(
    sqlite,
    new Map(roots.map(([page, name]) => [page, tables.find((table) => table.name === name)])),
    /subsec/i.test(sql),
  );
  // The first instruction jumps to the end, where the program loads its constants.
  const start = instructions[0]?.[3] ?? 0;
  const ordered = [...instructions.slice(start), ...instructions.slice(1, start)];
  // A recursive query reads a temporary table before the instruction that fills it.
  tracer.trace(ordered);
  return tracer.trace(ordered);
}

class Tracer {
  private readonly cursors = new Map<number, Cursor>();
  private readonly stored: StoredValues;
  /** EXPLAIN names a virtual table only by its address. */
  private readonly jsonEach: SqlValue | undefined;
  private program!: Program;
  private registers: Registers = new Map();

  /** @param hasFractions whether `datetime` and `unixepoch` may return fractions of a second */
  constructor(
    private readonly sqlite: Sqlite,
    private readonly tablesByRoot: ReadonlyMap<unknown, CopiedTable | undefined>,
    private readonly hasFractions: boolean,
  ) {
    this.stored = new StoredValues(sqlite);
    // A table of the engine may hide the function.
    const probe = attempt(() => sqlite.explain("SELECT 1 FROM json_each('1')"));
    this.jsonEach = probe?.find(([, name]) => name === 'VOpen')?.[5];
  }

  /** Visits each instruction once. Where paths join, a register has the sources of them all. */
  trace(instructions: readonly Instruction[]): Program {
    this.program = { columns: new Set(), comparisons: [], operations: [], stored: this.stored };
    this.registers = new Map();
    const arriving = new Map<number, Registers>();
    const coroutineEnds = new Map<number, number>();
    for (const instruction of instructions) {
      const [at, name, p1, p2] = instruction;
      merge(this.registers, arriving.get(at));
      arriving.delete(at);
      this.follow(instruction);
      if (name === 'InitCoroutine' && p2 > 0) coroutineEnds.set(p1, p2);
      const target = name === 'Yield' ? coroutineEnds.get(p1)! : BRANCH.test(name) ? p2 : 0;
      if (target > at) arriving.set(target, merge(arriving.get(target) ?? new Map(), this.registers));
    }
    return this.program;
  }

  private follow([, name, p1, p2, p3, p4, p5]: Instruction): void {
    const { registers, cursors, program } = this;
    const cursor = cursors.get(p1);
    const text = `${p4 ?? ''}`;
    switch (name) {
      case 'Integer':
      case 'Int64':
      case 'Real': {
        const constant = name === 'Integer' ? `${p1}` : text;
        return this.set(p2, [
          { form: name === 'Real' ? 'real' : 'integer', name: `the number ${constant}`, constant },
        ]);
      }
      case 'String8': {
        const form = text === 'NaN' || text === INVALID_DATE ? 'invalid' : formOfText(text);
        return this.set(p2, [{ form, name: textName(text), constant: text }]);
      }
      case 'Blob':
        return this.set(p2, [{ form: 'bytes', name: 'a blob', constant: text }]);
      case 'Null':
      case 'BeginSubrtn':
        for (let at = p2; at <= Math.max(p2, p3); at++) this.set(at, []);
        return;
      case 'Copy':
      case 'SCopy':
      case 'IntCopy':
      case 'Move':
        return this.values(p1, name === 'Move' ? p3 : p3 + 1).forEach((value, at) =>
          this.set(p2 + at, value),
        );
      case 'Cast':
        if (String.fromCharCode(p2) >= 'C')
          program.operations.push({ name: 'ToNumber', operands: [this.get(p1)] });
        return this.set(p1, cast(this.get(p1), String.fromCharCode(p2)));
      case 'Affinity':
        return this.values(p1, p2).forEach((value, at) =>
          registers.set(p1 + at, { value, affinity: text[at] }),
        );
      case 'Concat':
        return this.set(p3, computed('text'));
      case 'Function':
      case 'PureFunc':
        return this.set(p3, this.call(text, this.values(p2, 2), false, this.literals(p2, p1)));
      case 'AggStep':
        return this.set(p3, this.call(text, this.values(p2, p5), true));
      case 'AggValue':
        return this.set(p3, this.get(p1));

      case 'OpenRead': {
        const table = p3 === 0 ? this.tablesByRoot.get(p2) : undefined;
        return void (table && cursors.set(p1, { table, key: [], fields: fieldsOf(table) }));
      }
      case 'OpenEphemeral':
      case 'OpenAutoindex':
      case 'SorterOpen':
        return void cursors.set(p1, cursor ?? { fields: [], key: text.slice(0, -1).split(',').slice(1) });
      case 'OpenDup':
        return void (cursors.has(p2) && cursors.set(p1, cursors.get(p2)!));
      case 'OpenPseudo':
        return void cursors.set(p1, { fields: [], key: [], register: p2 });
      case 'MakeRecord':
        return void registers.set(p3, { value: [], record: this.values(p1, p2) });
      case 'RowData':
      case 'SorterData':
        return void registers.set(p2, { value: [], record: cursor?.fields });
      case 'Insert':
      case 'IdxInsert':
      case 'SorterInsert':
        return void (cursor && (cursor.fields = unionOfFields(cursor.fields, registers.get(p2)?.record)));
      case 'Column': {
        const column = cursor?.table?.columns[p2];
        if (column !== undefined) program.columns.add(column);
        const fields =
          cursor?.register === undefined ? cursor?.fields : registers.get(cursor.register)?.record;
        return this.set(p3, fields === undefined ? computed('any') : (fields[p2] ?? []));
      }
      case 'VOpen':
        return void (p4 === this.jsonEach && cursors.set(p1, { fields: [], key: [] }));
      case 'VFilter': {
        const [[count] = [], json = [], path] = this.values(p3 + 1, 3);
        return void (
          cursor && (cursor.fields = this.stored.items(json, count?.constant === '2' ? path : undefined))
        );
      }
      case 'VColumn': {
        const [, value = []] = cursor?.fields ?? [];
        // The other columns, such as `key` and `type`, can select the items of one type.
        if (ITEM_COLUMNS[p2] !== 'value' && ITEM_COLUMNS[p2] !== 'atom')
          program.operations.push({ name: 'typeof', operands: [value] });
        return this.set(p3, cursor?.fields[p2] ?? computed('any'));
      }
      case 'Sort':
      case 'SorterSort':
        return void program.operations.push({
          name: 'Sort',
          operands: cursor?.fields.slice(0, cursor.key.length) ?? [],
        });

      // IN and joins look their values up in a temporary index.
      case 'Found':
      case 'NotFound':
      case 'SeekGE':
      case 'SeekLE':
        return this.values(p3, Number(p4)).forEach((left, at) =>
          program.comparisons.push({
            left,
            right: cursor?.fields[at] ?? [],
            operator: '=',
            affinity: affinityOf(registers.get(p3 + at)?.affinity),
            hasInstants: cursor?.key[at] === INSTANTS,
          }),
        );
    }
    if (name in OPERATORS) this.compare(OPERATORS[name]!, p3, p1, text, p5 & AFFINITY_MASK);
    else if (ARITHMETIC.test(name)) {
      const operands = [this.get(p2), this.get(p1)];
      program.operations.push({ name, operands });
      this.set(p3, calculated(name, operands));
    } else if (INTEGER_IN_P2.test(name)) this.set(p2, computed('integer'));
    else if (INTEGER_IN_P3.test(name)) this.set(p3, computed('integer'));
  }

  private compare(
    operator: Comparison['operator'],
    left: number,
    right: number,
    collation: string,
    code: number,
  ): void {
    const { registers } = this;
    // Without an affinity, the instruction belongs to the frame of a window, or to IN, which has applied its own.
    if (code === 0 && operator !== '=') return;
    const affinity =
      code === 0
        ? (registers.get(left)?.affinity ?? registers.get(right)?.affinity)
        : String.fromCharCode(code);
    this.program.comparisons.push({
      left: this.get(left),
      right: this.get(right),
      operator,
      affinity: affinityOf(affinity),
      hasInstants: collation.startsWith(INSTANTS),
    });
  }

  /** EXPLAIN does not show the number of a scalar function's arguments, so a second counts only where one is required. */
  private call(
    signature: string,
    operands: readonly Value[],
    isAggregate: boolean,
    literals: readonly (string | undefined)[] = [],
  ): Value {
    const name = signature.slice(0, signature.lastIndexOf('(')).toLowerCase();
    const [first = [], second] = operands;
    const isChoice = name === 'min' || name === 'max';
    this.program.operations.push({
      name,
      operands: (isChoice && !isAggregate) || name === 'strftime' || name === 'timediff' ? operands : [first],
      literals,
    });
    const result = (...forms: Form[]): Value =>
      forms.flatMap((form) => computed(form, `the result of ${name}(), ${kindOf(form)}`));
    if (/^(->>?|json_extract)$/.test(name))
      // With several paths, `json_extract` returns a list.
      return (
        this.stored.nested(name, first, literals.length > 2 ? [] : (second ?? [])) ??
        computed(name === '->' ? 'text' : 'any')
      );
    if (isChoice) return union(first, second);
    if (/^(nullif|(first|last|nth)_value)$/.test(name)) return first;
    if (/^(sum|abs|ceil(ing)?|floor|trunc)$/.test(name))
      return result(...numberFrom([first]).map(({ form }) => form));
    if (/^substr(ing)?$/.test(name))
      return result(first.some(({ form }) => form === 'bytes' || form === 'any') ? 'any' : 'text');
    if (name === 'unixepoch')
      return [{ ...result(this.hasFractions ? 'real' : 'integer')[0]!, unit: 'seconds' }];
    if (name === 'strftime' && literals[0] === '%s') {
      const [, time = originOf(second), ...modifiers] = literals;
      const isKnown = time !== undefined && modifiers.every((modifier) => modifier !== undefined);
      const isUneven = isKnown && this.stored.hasUnevenSeconds(time, modifiers);
      return [{ ...result('digits')[0]!, unit: 'seconds', isUneven }];
    }
    if (name === 'datetime' || name === 'current_timestamp')
      return result(this.hasFractions ? 'text' : 'time 0000-00-00 00:00:00');
    if (name === 'strftime' && first.length === 1 && first[0]!.constant !== undefined) {
      const [sample] = this.sqlite.all("SELECT strftime(?, '2030-11-22 11:22:33')", first[0]!.constant)[0]!;
      return result(formOfText(`${sample ?? ''}`));
    }
    return result(RESULTS.find(([functions]) => functions.test(name))?.[1] ?? 'any');
  }

  /** @param mask has a bit for each argument that is the same in all rows */
  private literals(first: number, mask: number): (string | undefined)[] {
    return this.values(first, 32 - Math.clz32(mask)).map((value, at) =>
      (mask >> at) & 1 && value.length === 1 && value[0]!.form !== 'bytes' ? value[0]!.constant : undefined,
    );
  }

  private get(register: number): Value {
    return this.registers.get(register)?.value ?? [];
  }

  private values(first: number, count: number): Value[] {
    return Array.from({ length: count }, (_, at) => this.get(first + at));
  }

  private set(register: number, value: Value): void {
    this.registers.set(register, { value });
  }
}

export function textName(text: string): string {
  return `the text ${quotedText(text.length > MAX_SHOWN_CHARS ? `${startOf(text, MAX_SHOWN_CHARS)}…` : text)}`;
}

function kindOf(form: Form): string {
  return form === 'any'
    ? 'a value'
    : form === 'bytes'
      ? 'a blob'
      : /^(integer|real)$/.test(form)
        ? 'a number'
        : 'a text';
}

function fieldsOf({ name, columns }: CopiedTable): Value[] {
  return columns.map((column) => {
    const label = `${name}.${column.name}`;
    const origin = {
      from: quoted(name),
      expression: `${quoted(name)}.${quoted(column.name)}`,
      label,
      column,
    };
    return column.forms.map((form) => ({
      form: column.type === 'REAL' ? 'real' : form,
      name: `${label}, which holds ${nameOf(form)}`,
      column,
      origin,
    }));
  });
}

/** A time keeps its unit if constants shift it, and the factor 1000 turns seconds into milliseconds. */
function calculated(name: string, operands: readonly Value[]): Value {
  const [left, right] = operands.map((value) => (value.length === 1 ? value[0] : undefined));
  const isFixed = (source: Source | undefined): boolean => source?.isFixed ?? source?.constant !== undefined;
  const [time, other] = isFixed(left) && name !== 'Subtract' ? [right, left] : [left, right];
  const isShifted = (name === 'Add' || name === 'Subtract') && isFixed(other);
  const isScaled = name === 'Multiply' && time?.unit === 'seconds' && Number(other?.constant) === 1000;
  const unit = isShifted ? time?.unit : isScaled ? 'milliseconds' : undefined;
  return numberFrom(operands).map((source) => ({
    ...source,
    unit,
    isFixed: isFixed(left) && isFixed(right),
  }));
}

function numberFrom(operands: readonly Value[]): Value {
  if (operands.some((value) => value.length === 0)) return [];
  return computed(operands.every(mayBeWhole) ? 'integer' : 'real');
}

/** SQLite names the affinities by the letters A to E: BLOB, TEXT, NUMERIC, INTEGER and REAL. */
function affinityOf(letter = ''): Comparison['affinity'] {
  return letter === 'B' ? 'text' : letter >= 'C' ? 'number' : undefined;
}

function cast(value: Value, affinity: string): Value {
  const forms: Record<string, Form> = { A: 'bytes', B: 'text', D: 'integer', E: 'real' };
  const unit = value.length === 1 ? value[0]!.unit : undefined;
  const result = affinity in forms ? computed(forms[affinity]!) : numberFrom([value]);
  return result.map((source) => ({ ...source, unit }));
}

function unionOfFields(a: readonly Value[], b: readonly Value[] = []): Value[] {
  return Array.from({ length: Math.max(a.length, b.length) }, (_, at) => union(a[at], b[at]));
}

function merge(into: Registers, from: Registers | undefined): Registers {
  for (const [at, other] of from ?? []) {
    const own = into.get(at) ?? other;
    into.set(at, own === other ? own : { ...other, ...own, value: union(own.value, other.value) });
  }
  return into;
}
