import { Args, DaemonCommand, Flags } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import type { LoadCounts } from '@coterie/sdk/define';
import { beginUndoable } from '../archive/undo-hint.js';
import { CellMeanings } from '../data/cell-meanings.js';
import { STANDARD_STREAM, openInput } from '../data/files.js';
import { ANY_KEY_FLAG, KindCheck, warning } from '../data/kind-check.js';
import { rowsText } from '../data/progress.js';
import { TABLE_ARGS, administering, inspecting } from '../engines/defined-engine.js';

export default class Import extends DaemonCommand {
  static override summary =
    'Add the rows from a file to a table, or merge their fields, while the engine is running';
  static override description =
    'The file must contain objects of the form {"key": KEY, "row": ROW}, as "coterie export" writes them, either one after another or in a single array. To import data from other tools, use --key, which a table that declares its key does not need. Each object is then a row, and Extended JSON from mongoexport is converted. Rows with an earlier "shape" are migrated. Only rows that were exported from the same table keep the fields that its schema does not know. The command writes the rows in many transactions, so if it fails or is interrupted, run the same command again. With --replace, rows that exchange unique values are written together in the last transaction.\n\nA file that is not JSON is read as CSV, with commas, semicolons or tabs. Its first line names the fields. Save a spreadsheet as "CSV UTF-8". Use "sqlite3 -json" for SQLite, "psql -At" with row_to_json or "COPY t TO STDOUT CSV HEADER" for PostgreSQL, and "mysql -NBr --default-character-set=utf8mb4" with JSON_OBJECT for MySQL and MariaDB. Text becomes the date, number, bigint, boolean, list or object that the table\'s schema wants, if it has only one meaning and nothing is lost. Without a schema, only the fields that --type names are converted, and a field of another type than in the existing rows is refused. Pipe a compressed file through gunzip or a similar program.';
  static override examples = [
    'shop orders orders.jsonl --dry-run',
    'shop users users.jsonl --key _id',
    'shop products products.csv --key sku --type cents=number',
    'shop orders --replace < orders.jsonl',
    'shop products prices.csv --key sku --merge',
  ].map((words) => `<%= config.bin %> import ${words}`);
  static override enableJsonFlag = true;
  static override args = {
    ...TABLE_ARGS,
    file: Args.string({ description: 'File to read; default: standard input', ignoreStdin: true }),
  };
  static override flags = {
    key: Flags.string({
      summary:
        'Treat each object as a row whose key is in this field. Repeat the flag for a key that consists of several fields',
      helpValue: 'FIELD',
      multiple: true,
      multipleNonGreedy: true,
    }),
    type: Flags.string({
      summary:
        'Convert this field to date, number, bigint, boolean, json or string. The type utc is a date whose times are in UTC unless they have a zone. Both date and utc cut times to milliseconds. Repeat the flag for each field',
      helpValue: 'FIELD=TYPE',
      multiple: true,
      multipleNonGreedy: true,
    }),
    treat: Flags.string({
      summary:
        'Say what a doubtful text in CSV means: WORD=null or WORD=text for a cell without quotes, such as NULL or \\N, backslashes=text, or quotes=text. Repeat the flag for each one',
      helpValue: 'TEXT=MEANING',
      multiple: true,
      multipleNonGreedy: true,
    }),
    'cut-times': Flags.boolean({
      summary:
        'Cut the times in all fields to milliseconds, such as those of PostgreSQL, instead of refusing them',
    }),
    'any-key': ANY_KEY_FLAG,
    'keep-unknown': Flags.boolean({
      summary: "Store the fields that the table's schema does not know, instead of refusing their rows",
    }),
    replace: Flags.boolean({ summary: 'Also overwrite rows that exist and differ' }),
    merge: Flags.boolean({
      summary: 'Change only the given fields of existing rows, and skip the keys that the table lacks',
      exclusive: ['replace', 'keep-unknown'],
    }),
    'dry-run': Flags.boolean({
      summary: 'Check and count the rows without changing anything, and report all their faults by kind',
      default: false,
    }),
  };

  async run(): Promise<LoadCounts> {
    const { args, flags } = await this.parse(Import);
    const { engine, table, file = STANDARD_STREAM } = args;
    const runDir = this.runDir(flags);
    const { importFile } = await import('../data/file-import.js');
    const { namedTypesOf } = await import('../data/conversion.js');
    const namedTypes = namedTypesOf(flags.type ?? []);
    const meanings = new CellMeanings(flags.treat);
    await using input = await openInput(file);
    let undoHint: string | undefined;
    const { counts, growthBytes } = await administering(engine, runDir, async (admin) => {
      // A wrong table or user is reported even for an empty file.
      await admin.tryLoad(table, []);
      const kinds = await inspecting(engine, runDir, (inspector) => KindCheck.of(inspector, admin, table));
      if (!flags['dry-run']) undoHint = await beginUndoable(admin, engine, runDir, flags);
      return importFile(admin, { engine, table, input, kinds, namedTypes, meanings, flags, warn: warning });
    });
    const { added, replaced, unchanged, kept, unknownFields } = counts;
    if (unknownFields !== undefined)
      warning(`the rows keep fields that the schema of ${table} does not know: ${unknownFields.join(', ')}`);
    if (growthBytes > 0) await checkRoom(engine, runDir, growthBytes);
    const [add, replace, change] = flags['dry-run']
      ? ['Would add', 'replace', 'Would change']
      : ['Added', 'replaced', 'Changed'];
    const done = flags.merge
      ? `${change} ${rowsText(replaced)}`
      : `${add} ${rowsText(added)}${flags.replace ? `, and ${replace} ${replaced}` : ''}`;
    this.log(`${done}. Equal already: ${unchanged}.`);
    if (kept > 0) this.log(`Different in the table, and kept: ${kept}. --replace overwrites them.`);
    if ('missing' in counts && counts.missing > 0)
      this.log(`Not in the table, and skipped: ${counts.missing}. --merge adds no rows.`);
    if (undoHint !== undefined && added + replaced > 0) this.log(undoHint);
    return counts;
  }
}

async function checkRoom(engine: string, runDir: string, growthBytes: number): Promise<void> {
  const { bytes, limitBytes } = await inspecting(engine, runDir, (inspector) => inspector.overview());
  if (bytes + growthBytes <= limitBytes) return;
  const room = Math.max(0, limitBytes - bytes);
  throw new CoterieError(
    'COTERIE_E_CALL_FULL',
    `the rows need ${growthBytes} bytes, and ${engine} has room for ${room}`,
  );
}
