import { usage } from '../engines/defined-engine.js';
import type { EngineCopy } from './engine-copy.js';
import { INSTANTS, collateInstants } from './instants.js';
import { distinctNames } from './names.js';
import { checkProgram } from './program-check.js';
import { programOf, textName, type Program } from './program.js';
import type { Sqlite, SqlValue, Statement } from './sqlite.js';
import { declareColumns } from './table-copy.js';
import { checkTimes } from './time-check.js';

/** The result is held in memory, and a recursive statement may have no end. */
const MAX_RESULT_BYTES = 256 * 1024 * 1024;
const BYTES_PER_VALUE = 24;
const MAX_HINT_COLUMNS = 40;
const ONLY_READS =
  'only a statement that reads, such as SELECT, is allowed, because it runs on a copy and cannot change the cluster. To change rows, use "coterie set-row" or "coterie delete-row"';

export interface Answer {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly SqlValue[])[];
}

/**
 * @param warn called before the statement runs, for each reason to doubt its result
 * @throws CoterieError COTERIE_E_USAGE unless the text is one valid statement that only reads, and compares like types
 */
export function answerOf(
  sqlite: Sqlite,
  copy: EngineCopy,
  sql: string,
  warn: (text: string) => void,
): Answer {
  let noTime: string | undefined;
  collateInstants(sqlite, (text) => (noTime ??= text));
  // The copy itself has no collation, because other programs could not sort or compare such a column in its file.
  for (const table of copy.tables) declareColumns(sqlite, table.name, table.columns, INSTANTS);
  const statement = prepared(sqlite, copy, sql);
  const { columns, isReadOnly, parameters } = sqlite.describe(statement);
  // SQLite also counts BEGIN, ATTACH and the setting of a PRAGMA as reads.
  if (!isReadOnly || columns.length === 0) throw usage(ONLY_READS);
  if (parameters > 0)
    throw usage('the statement has a parameter, such as ? or $name: write its value instead');
  const program = programOf(sqlite, copy.tables, sql);
  const warnings = checkProgram(program, sql);
  checkTimes(sqlite, program, sql);
  for (const warning of warnings) warn(warning);
  const rows: SqlValue[][] = [];
  let bytes = 0;
  for (const row of sqlite.rows(statement)) {
    for (const value of row)
      bytes +=
        BYTES_PER_VALUE + (typeof value === 'string' || value instanceof Uint8Array ? value.length : 0);
    if (bytes > MAX_RESULT_BYTES)
      throw usage('the result is larger than 256 MiB: add a LIMIT, or write the database with --output');
    rows.push(row);
  }
  if (noTime !== undefined && comparesDatesWithText(program))
    throw usage(
      `cannot compare a column of dates with ${textName(noTime)}. Write a time as '2030-01-31' or '2030-01-31T12:00Z'`,
    );
  // A join often has two columns of one name, of which a JSON object would keep only one.
  const isAmbiguous = new Set(columns).size < columns.length;
  return { columns: isAmbiguous ? distinctNames(columns) : columns, rows };
}

/** Otherwise a text that is no time has only been sorted among dates, as the label of a total in a UNION is. */
function comparesDatesWithText({ comparisons }: Program): boolean {
  return comparisons.some(
    ({ left, right, hasInstants }) =>
      hasInstants &&
      [...left, ...right].some(({ form }) => /^(digits|numeral|words|json|text|any)$/.test(form)),
  );
}

function prepared(sqlite: Sqlite, copy: EngineCopy, sql: string): Statement {
  let first: ReturnType<Sqlite['prepare']>;
  try {
    first = sqlite.prepare(sql);
  } catch (error) {
    const { message } = error as Error;
    const hint = hintFor(message, copy);
    // SQLite ends some messages with a question mark, which takes the place of the full stop.
    throw usage(message + (message.endsWith('?') ? hint.slice(1) : hint));
  }
  if (first.statement === undefined) throw usage('the statement is empty');
  if (first.rest.replace(/--.*|\/\*[^]*?(\*\/|$)|[\s;]/g, '') !== '')
    throw usage('give only one statement. To name a step, use WITH');
  return first.statement;
}

function hintFor(message: string, { names, tables }: EngineCopy): string {
  if (message.startsWith('no such table')) return `. The tables are ${names.join(', ') || 'none'}`;
  if (!/no such column|no column named/.test(message)) return '';
  const hints = tables.map(({ name, rows, columns }) => {
    const list = columns.slice(0, MAX_HINT_COLUMNS).map((column) => column.name);
    if (columns.length > list.length) list.push('and more');
    return `. ${name} has ${rows === 0 ? 'no rows, and ' : ''}the columns ${list.join(', ')}`;
  });
  return hints.join('');
}
