import { Args, DaemonCommand, Flags, printable } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import type { LoadCounts } from '@coterie/sdk/define';
import { STANDARD_STREAM, openInput } from '../data/files.js';
import { CopyError, LineError } from '../data/json-values.js';
import { ANY_KEY_FLAG, KindCheck, keyFieldsOf, warning } from '../data/kind-check.js';
import { Progress, rowsText } from '../data/progress.js';
import type { NumberedRow } from '../data/row-batches.js';
import { TableImport } from '../data/table-import.js';
import { TABLE_ARGS, administering, inspecting } from '../engines/defined-engine.js';

export default class Import extends DaemonCommand {
  static override summary = 'Add the rows from a file to a table while the engine is running';
  static override description =
    'The file must contain objects of the form {"key": KEY, "row": ROW}, as "coterie export" writes them, either one after another or in a single array. To import data from other tools, use --key, which a table that declares its key does not need. Each object is then a row, and Extended JSON from mongoexport is converted. Rows with an earlier "shape" are migrated, and rows with any "shape" keep the fields that the table\'s schema does not know. The command writes the rows in many transactions, so if it fails or is interrupted, run the same command again. With --replace, rows that exchange unique values are written together in the last transaction.\n\nConvert other formats to JSON first. Use "mlr --icsv --ojsonl cat" for CSV, also for a spreadsheet that you have saved as CSV. Use "sqlite3 -json" for SQLite, and "psql -At" with row_to_json for PostgreSQL. Pipe a compressed file through gunzip or a similar program.';
  static override examples = [
    'shop orders orders.jsonl --dry-run',
    'shop users users.jsonl --key _id',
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
    'any-key': ANY_KEY_FLAG,
    replace: Flags.boolean({ summary: 'Also overwrite rows that exist and differ', default: false }),
    'dry-run': Flags.boolean({
      summary: 'Check and count the rows without changing anything',
      default: false,
    }),
  };

  async run(): Promise<LoadCounts> {
    const { args, flags } = await this.parse(Import);
    const { engine, table, file = STANDARD_STREAM } = args;
    const options = { replace: flags.replace, dryRun: flags['dry-run'] };
    const runDir = this.runDir(flags);
    const { rowBatches } = await import('../data/row-batches.js');
    await using input = await openInput(file);
    const { counts, growthBytes, unknownFields } = await administering(engine, runDir, async (admin) => {
      // A wrong table or user is reported even for an empty file.
      await admin.tryLoad(table, []);
      const kinds = await inspecting(engine, runDir, (inspector) => KindCheck.of(inspector, admin, table));
      const warn = (line: number, message: string): void =>
        warning(`${input.name}, line ${line}: ${message}`);
      const rowOptions = { keyFields: flags.key, declaredKey: await keyFieldsOf(admin, table), warn };
      async function* checked(): AsyncGenerator<NumberedRow[], void> {
        for await (const batch of rowBatches(input.chunks, rowOptions)) {
          for (const { key, line } of flags['any-key'] ? [] : batch) {
            const fault = kinds.keyFault(key);
            if (fault !== undefined) throw new LineError(line, fault);
          }
          for (const row of batch) for (const message of kinds.warnings(row)) warn(row.line, message);
          yield batch;
        }
      }
      const job = new TableImport(admin, table, options);
      using progress = new Progress();
      await job
        .run(checked(), () => progress.show(job.rows, input.share()))
        .catch((error: unknown) => {
          const written = options.dryRun ? 0 : job.counts.added + job.counts.replaced;
          const rest =
            written === 0
              ? ''
              : `. ${rowsText(written)} written so far: mend the cause, and run the command again${error instanceof CopyError ? ' with --replace' : ''}`;
          if (error instanceof LineError)
            throw new CoterieError(
              'COTERIE_E_IMPORT',
              printable(`${input.name}, line ${error.line}: ${error.message}${rest}`),
            );
          throw error instanceof CoterieError ? new CoterieError(error.code, error.message + rest) : error;
        });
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

async function checkRoom(engine: string, runDir: string, growthBytes: number): Promise<void> {
  const { bytes, limitBytes } = await inspecting(engine, runDir, (inspector) => inspector.overview());
  if (bytes + growthBytes <= limitBytes) return;
  const room = Math.max(0, limitBytes - bytes);
  throw new CoterieError(
    'COTERIE_E_CALL_FULL',
    `the rows need ${growthBytes} bytes, and ${engine} has room for ${room}`,
  );
}
