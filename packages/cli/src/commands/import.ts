import { Args, DaemonCommand, Flags, printable } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import type { LoadCounts } from '@coterie/sdk/define';
import { BadRows } from '../data/bad-rows.js';
import { STANDARD_STREAM, openInput } from '../data/files.js';
import { CopyError, LineError } from '../data/json-values.js';
import { ANY_KEY_FLAG, KindCheck, keyFieldsOf, warning } from '../data/kind-check.js';
import { Progress, rerunAdvice, rowsText } from '../data/progress.js';
import type { NumberedRow } from '../data/row-batches.js';
import { TableImport } from '../data/table-import.js';
import { TABLE_ARGS, administering, inspecting, usage } from '../engines/defined-engine.js';

export default class Import extends DaemonCommand {
  static override summary = 'Add the rows from a file to a table while the engine is running';
  static override description =
    'The file must contain objects of the form {"key": KEY, "row": ROW}, as "coterie export" writes them, either one after another or in a single array. To import data from other tools, use --key, which a table that declares its key does not need. Each object is then a row, and Extended JSON from mongoexport is converted. Rows with an earlier "shape" are migrated, and rows with any "shape" keep the fields that the table\'s schema does not know. The command writes the rows in many transactions, so if it fails or is interrupted, run the same command again. With --replace, rows that exchange unique values are written together in the last transaction.\n\nA file that is not JSON is read as CSV, with commas, semicolons or tabs. Its first line names the fields. Save a spreadsheet as "CSV UTF-8". Use "sqlite3 -json" for SQLite, and "psql -At" with row_to_json, or "psql --csv", for PostgreSQL. Text becomes the date, number, bigint, boolean, list or object that the table\'s schema wants, if it has only one meaning and nothing is lost. Without a schema, only the fields that --type names are converted. Pipe a compressed file through gunzip or a similar program.';
  static override examples = [
    'shop orders orders.jsonl --dry-run',
    'shop users users.jsonl --key _id',
    'shop products products.csv --key sku --type cents=number',
    'shop orders --replace < orders.jsonl',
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
    'any-key': ANY_KEY_FLAG,
    'keep-unknown': Flags.boolean({
      summary: "Store the fields that the table's schema does not know, instead of refusing their rows",
    }),
    replace: Flags.boolean({ summary: 'Also overwrite rows that exist and differ', default: false }),
    'dry-run': Flags.boolean({
      summary: 'Check and count the rows without changing anything, and report all bad rows by kind',
      default: false,
    }),
  };

  async run(): Promise<LoadCounts> {
    const { args, flags } = await this.parse(Import);
    const { engine, table, file = STANDARD_STREAM } = args;
    const badRows = new BadRows();
    const onBadRow = flags['dry-run'] ? (error: LineError) => badRows.add(error) : undefined;
    const options = {
      replace: flags.replace,
      dryRun: flags['dry-run'],
      keepUnknown: flags['keep-unknown'],
      onBadRow,
    };
    const runDir = this.runDir(flags);
    const { rowBatches } = await import('../data/row-batches.js');
    const { Conversion, namedTypesOf } = await import('../data/conversion.js');
    const namedTypes = namedTypesOf(flags.type ?? []);
    await using input = await openInput(file);
    const { counts, growthBytes, unknownFields } = await administering(engine, runDir, async (admin) => {
      // A wrong table or user is reported even for an empty file.
      await admin.tryLoad(table, []);
      const kinds = await inspecting(engine, runDir, (inspector) => KindCheck.of(inspector, admin, table));
      const warn = (line: number, message: string): void =>
        warning(`${input.name}, line ${line}: ${message}`);
      const rowType = await admin.rowType(table);
      const conversion = new Conversion(rowType, namedTypes, warning);
      const onCsv = (): void => {
        if (rowType === undefined)
          throw usage(
            'this node runs Coterie 0.1.10, which cannot tell the types of the columns. Import CSV on an upgraded node',
          );
        if (rowType.types === undefined && namedTypes.size === 0)
          warning(
            `no schema of ${table} names the types of its fields, so they all stay text. --type converts a field`,
          );
      };
      const declaredKey = await keyFieldsOf(admin, table);
      const rowOptions = { keyFields: flags.key, declaredKey, conversion, warn, onCsv, onBadRow };
      const hasFittingKey = ({ key, line }: NumberedRow): boolean => {
        const fault = flags['any-key'] ? undefined : kinds.keyFault(key);
        if (fault === undefined) return true;
        if (onBadRow === undefined) throw new LineError(line, fault);
        onBadRow(new LineError(line, fault));
        return false;
      };
      async function* checked(): AsyncGenerator<NumberedRow[], void> {
        for await (const all of rowBatches(input.chunks, rowOptions)) {
          const batch = all.filter(hasFittingKey);
          for (const row of batch) for (const message of kinds.warnings(row)) warn(row.line, message);
          if (batch.length > 0) yield batch;
        }
        if (badRows.count === 0)
          for (const name of conversion.unusedNames)
            warning(
              `--type had no effect on ${name}: no row has that field, except perhaps rows with a "shape"`,
            );
      }
      const job = new TableImport(admin, table, { ...options, rowType });
      using progress = new Progress();
      await job
        .run(checked(), () => progress.show(job.rows + badRows.count, input.share()))
        .catch((error: unknown) => {
          if (error instanceof LineError && badRows.count > 0)
            throw importError([
              ...badRows.report(input.name),
              `The check has ended at line ${error.line}: ${error.message}`,
            ]);
          const advice = options.dryRun
            ? ''
            : rerunAdvice(error, job.counts.added + job.counts.replaced, 'written');
          const rest = advice !== '' && error instanceof CopyError ? `${advice} with --replace` : advice;
          if (error instanceof LineError)
            throw importError([`${input.name}, line ${error.line}: ${error.message}${rest}`]);
          throw error instanceof CoterieError ? new CoterieError(error.code, error.message + rest) : error;
        });
      if (badRows.count > 0)
        throw importError([
          ...badRows.report(input.name),
          `In all, ${rowsText(badRows.count)} failed the check.`,
        ]);
      return job;
    });
    if (unknownFields.size > 0)
      warning(
        `the rows keep fields that the schema of ${table} does not know: ${[...unknownFields].join(', ')}`,
      );
    if (growthBytes > 0) await checkRoom(engine, runDir, growthBytes);
    const { added, replaced, unchanged, kept } = counts;
    const [add, replace] = options.dryRun ? ['Would add', 'replace'] : ['Added', 'replaced'];
    this.log(
      `${add} ${rowsText(added)}${options.replace ? `, and ${replace} ${replaced}` : ''}. Equal already: ${unchanged}.`,
    );
    if (kept > 0) this.log(`Different in the table, and kept: ${kept}. --replace overwrites them.`);
    return counts;
  }
}

function importError(lines: readonly string[]): CoterieError {
  return new CoterieError('COTERIE_E_IMPORT', lines.map(printable).join('\n'));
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
