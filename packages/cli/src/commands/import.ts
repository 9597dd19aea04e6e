import { Args, DaemonCommand, Flags, printable } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import type { LoadCounts } from '@coterie/sdk/define';
import { STANDARD_STREAM, openInput } from '../data/files.js';
import { LineError } from '../data/json-values.js';
import { Progress, rowsText } from '../data/progress.js';
import { TableImport } from '../data/table-import.js';
import { TABLE_ARGS, administering, inspecting } from '../engines/defined-engine.js';

export default class Import extends DaemonCommand {
  static override summary = 'Add the rows of a file to a table, while the engine works';
  static override description =
    'The file has objects {"key": KEY, "row": ROW}, as "coterie export" writes them: one after the other, or in one array. Rows with an earlier "shape" go through the migrations. They are written in many transactions, so after a fault or an interruption, run the same command again.';
  static override examples = [
    'shop orders orders.jsonl --dry-run',
    'shop orders --replace < orders.jsonl',
  ].map((words) => `<%= config.bin %> import ${words}`);
  static override enableJsonFlag = true;
  static override args = {
    ...TABLE_ARGS,
    file: Args.string({ description: 'Default: the standard input', ignoreStdin: true }),
  };
  static override flags = {
    replace: Flags.boolean({ summary: 'Also overwrite rows that exist and differ', default: false }),
    'dry-run': Flags.boolean({
      summary: 'Check all rows and count them, and change nothing',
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
    const { counts, growthBytes } = await administering(engine, runDir, async (admin) => {
      // A wrong table or user is reported even for an empty file.
      await admin.tryLoad(table, []);
      const job = new TableImport(admin, table, options);
      using progress = new Progress();
      await job
        .run(rowBatches(input.chunks), () => progress.show(job.rows, input.share()))
        .catch((error: unknown) => {
          const written = options.dryRun ? 0 : job.counts.added + job.counts.replaced;
          const rest =
            written === 0
              ? ''
              : `. ${rowsText(written)} written so far: mend the cause, and run the command again`;
          if (error instanceof LineError)
            throw new CoterieError(
              'COTERIE_E_IMPORT',
              printable(`${input.name}, line ${error.line}: ${error.message}${rest}`),
            );
          throw error instanceof CoterieError ? new CoterieError(error.code, error.message + rest) : error;
        });
      return job;
    });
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
  const { bytes, limitBytes = Infinity } = await inspecting(engine, runDir, (inspector) =>
    inspector.overview(),
  );
  if (bytes + growthBytes <= limitBytes) return;
  const room = Math.max(0, limitBytes - bytes);
  throw new CoterieError(
    'COTERIE_E_CALL_FULL',
    `the rows need ${growthBytes} bytes, and ${engine} has room for ${room}`,
  );
}
