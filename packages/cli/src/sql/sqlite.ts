/*
 * SQLite in WebAssembly, which runs on every supported Node.js. Rows pass through its C interface, because the
 * package's own methods take several times as long for each value.
 */
import type { Database, Sqlite3Static } from '@sqlite.org/sqlite-wasm';
import { usage } from '../engines/defined-engine.js';

/** A safe integer is an INTEGER, as is a bigint, which must fit in 64 bits. Any other number is a REAL. */
export type SqlValue = null | number | bigint | string | Uint8Array;

/** Orders two texts in SQLite's memory, like the function that `sort` takes. */
export type Collation = (heap: Buffer, a: number, aSize: number, b: number, bSize: number) => number;

/** A pointer to a prepared statement. */
export type Statement = number;

type CFunction = (...args: (number | bigint)[]) => number;
type CName =
  | `bind_${'null' | 'int64' | 'double' | 'text' | 'blob' | 'parameter_count'}`
  | `column_${'count' | 'type' | 'int64' | 'double' | 'blob' | 'bytes' | 'name'}`
  | 'prepare_v3'
  | 'create_collation'
  | 'stmt_readonly'
  | 'stmt_isexplain'
  | 'step'
  | 'reset'
  | 'finalize';

const Code = { noMemory: 7, row: 100, done: 101 } as const;
const Type = { integer: 1, real: 2, text: 3, blob: 4 } as const;
/** Makes SQLite copy a bound value. */
const TRANSIENT = -1;
const UTF8 = 1;
const LONE_SURROGATE = /(\p{Surrogate})/u;

/** A database in memory. Its methods throw COTERIE_E_USAGE with SQLite's message. */
export class Sqlite implements Disposable {
  private readonly c: Readonly<Record<`sqlite3_${CName}`, CFunction>>;
  private readonly db: Database;
  private view: Buffer = Buffer.alloc(0);
  private scratch = { at: 0, size: 0 };

  private constructor(private readonly api: Sqlite3Static) {
    this.c = api.wasm.exports as Sqlite['c'];
    this.db = new api.oo1.DB(':memory:');
  }

  static async open(): Promise<Sqlite> {
    const { default: load } = await import('@sqlite.org/sqlite-wasm');
    return new Sqlite(await load());
  }

  /** Compiles the first statement of the text. The statement is undefined if the text has only spaces and comments. */
  prepare(sql: string): { statement: Statement | undefined; rest: string } {
    const size = Buffer.byteLength(sql);
    // Two pointers, for the statement and the rest, precede the text.
    const out = this.reserve(8 + size);
    const text = out + 8;
    this.heap.write(sql, text);
    this.check(this.c.sqlite3_prepare_v3(this.db.pointer!, text, size, 0, out, out + 4));
    const { heap } = this;
    return {
      statement: heap.readUInt32LE(out) || undefined,
      rest: heap.toString('utf8', heap.readUInt32LE(out + 4), text + size),
    };
  }

  describe(statement: Statement): { columns: string[]; isReadOnly: boolean; parameters: number } {
    const { c } = this;
    return {
      columns: Array.from({ length: c.sqlite3_column_count(statement) }, (_, at) =>
        this.api.wasm.cstrToJs(c.sqlite3_column_name(statement, at))!,
      ),
      isReadOnly: c.sqlite3_stmt_readonly(statement) !== 0,
      parameters: c.sqlite3_bind_parameter_count(statement),
    };
  }

  /** Runs a statement once, and ignores its rows. */
  exec(sql: string, ...values: SqlValue[]): void {
    const statement = this.prepare(sql).statement!;
    this.run(statement, values);
    this.finalize(statement);
  }

  /** Runs a statement once, and returns its rows. */
  all(sql: string, ...values: SqlValue[]): SqlValue[][] {
    const statement = this.prepare(sql).statement!;
    values.forEach((value, at) => this.check(this.bind(statement, at + 1, value)));
    return [...this.rows(statement)];
  }

  /** Returns the instructions of the first statement, or none if that is an EXPLAIN, which runs nothing. */
  explain(sql: string): SqlValue[][] {
    const statement = this.prepare(sql).statement!;
    const isExplain = this.c.sqlite3_stmt_isexplain(statement) !== 0;
    this.finalize(statement);
    return isExplain ? [] : this.all('SELECT addr, opcode, p1, p2, p3, p4, p5 FROM bytecode(?)', sql);
  }

  /** Defines or replaces a collation. */
  collate(name: string, compare: Collation): void {
    const callback = this.api.wasm.installFunction(
      (_: number, aSize: number, a: number, bSize: number, b: number) =>
        compare(this.heap, a, aSize, b, bSize),
      'i(pipip)',
    );
    const address = this.reserve(Buffer.byteLength(name) + 1);
    this.heap.write(`${name}\0`, address);
    this.check(this.c.sqlite3_create_collation(this.db.pointer!, address, UTF8, 0, callback));
  }

  /** Runs a statement that can be run again. A gap in the values is NULL. */
  run(statement: Statement, values: readonly (SqlValue | undefined)[]): void {
    for (let at = 0; at < values.length; at++) this.check(this.bind(statement, at + 1, values[at] ?? null));
    this.check(this.c.sqlite3_step(statement));
    this.c.sqlite3_reset(statement);
  }

  /** Yields the rows of a statement, and finalizes it. */
  *rows(statement: Statement): Generator<SqlValue[], void> {
    const length = this.c.sqlite3_column_count(statement);
    try {
      while (this.check(this.c.sqlite3_step(statement)) === Code.row)
        yield Array.from({ length }, (_, at) => this.column(statement, at));
    } finally {
      this.finalize(statement);
    }
  }

  /** Yields the contents of the database's file, without a second copy of them in memory. */
  *pages(): Generator<Uint8Array, void> {
    for (const [page] of this.rows(this.prepare('SELECT data FROM sqlite_dbpage ORDER BY pgno').statement!))
      yield page as Uint8Array;
  }

  finalize(statement: Statement): void {
    this.c.sqlite3_finalize(statement);
  }

  [Symbol.dispose](): void {
    this.db.close();
  }

  /** A view becomes empty when the memory grows. */
  private get heap(): Buffer {
    if (this.view.length === 0) this.view = Buffer.from(this.api.wasm.heap8u().buffer);
    return this.view;
  }

  /** Returns the address of memory that is valid until the next call. */
  private reserve(size: number): number {
    if (size >= this.scratch.size) {
      this.api.wasm.dealloc(this.scratch.at);
      this.scratch = { at: this.api.wasm.alloc.impl(2 * size + 8), size: 2 * size + 8 };
      if (this.scratch.at === 0) this.check(Code.noMemory);
    }
    return this.scratch.at;
  }

  private bind(statement: Statement, at: number, value: SqlValue): number {
    const { c } = this;
    if (value === null) return c.sqlite3_bind_null(statement, at);
    if (typeof value === 'bigint') return c.sqlite3_bind_int64(statement, at, value);
    if (typeof value === 'number')
      return isInteger(value)
        ? c.sqlite3_bind_int64(statement, at, BigInt(value))
        : c.sqlite3_bind_double(statement, at, value);
    const address = this.reserve(3 * value.length);
    if (typeof value === 'string')
      return c.sqlite3_bind_text(statement, at, address, writeText(this.heap, address, value), TRANSIENT);
    this.heap.set(value, address);
    return c.sqlite3_bind_blob(statement, at, address, value.length, TRANSIENT);
  }

  private column(statement: Statement, at: number): SqlValue {
    const { c } = this;
    const type = c.sqlite3_column_type(statement, at);
    if (type === Type.real) return c.sqlite3_column_double(statement, at);
    if (type === Type.integer) {
      const integer = BigInt(c.sqlite3_column_int64(statement, at));
      return Number.isSafeInteger(Number(integer)) ? Number(integer) : integer;
    }
    if (type !== Type.text && type !== Type.blob) return null;
    const address = c.sqlite3_column_blob(statement, at);
    const size = c.sqlite3_column_bytes(statement, at);
    const bytes = this.heap.subarray(address, address + size);
    return type === Type.text ? bytes.toString() : Buffer.from(bytes);
  }

  private check(code: number): number {
    if (code === 0 || code === Code.row || code === Code.done) return code;
    throw usage(
      code === Code.noMemory
        ? 'the tables and the statement need more than the 2 GiB of memory that SQLite has in this command'
        : this.api.capi.sqlite3_errmsg(this.db),
    );
  }
}

export function isInteger(value: number): boolean {
  return Number.isSafeInteger(value) && !Object.is(value, -0);
}

/**
 * Returns the number of bytes. UTF-8 would replace half a surrogate pair, and so make different keys equal. It gets three
 * bytes instead, as it does from SQLite's `char`.
 */
function writeText(heap: Buffer, address: number, text: string): number {
  if (!LONE_SURROGATE.test(text)) return heap.write(text, address, 3 * text.length);
  let end = address;
  for (const [at, part] of text.split(LONE_SURROGATE).entries()) {
    const code = part.charCodeAt(0);
    const bytes = Buffer.from(
      at % 2 === 0 ? part : [0xed, 0x80 | ((code >> 6) & 0x3f), 0x80 | (code & 0x3f)],
    );
    end += bytes.copy(heap, end);
  }
  return end - address;
}
