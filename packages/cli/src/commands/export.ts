import { Args, DaemonCommand, Flags, paint } from '@coterie/cli-kit';
import type { TableSnapshot } from '@coterie/sdk/define';
import { backupEntries } from '@coterie/store-leveldb/client';
import { STANDARD_STREAM, openSeekable } from '../data/files.js';
import { rowsText } from '../data/progress.js';
import { exportToFile, exportToOutput } from '../data/table-export.js';
import { TABLE_ARGS, administering, usage } from '../engines/defined-engine.js';

export default class Export extends DaemonCommand {
  static override summary = 'Write the rows of a table as JSON Lines, from the cluster or from a backup';
  static override description =
    'The rows are those of one moment, while the engine works. Each line is {"key": KEY, "row": ROW, "shape": N}, where N is the number of migrations that the row has had. What JSON lacks is written as {"$": TYPE, "v": VALUE}, with the types Date, bigint, number, undefined, Map, Set, Buffer and Uint8Array, and object for an object with a field "$".';
  static override examples = [
    'shop orders orders.jsonl',
    'shop orders | gzip > orders.jsonl.gz',
    'shop orders --backup monday.backup | coterie import shop orders',
  ].map((words) => `<%= config.bin %> export ${words}`);
  static override args = {
    ...TABLE_ARGS,
    file: Args.string({ description: 'A new file. Default: the standard output', ignoreStdin: true }),
  };
  static override flags = {
    backup: Flags.string({
      summary: 'Read this file of "coterie backup", or - for the standard input. It needs no daemon',
      helpValue: 'FILE',
    }),
  };
  protected override readOnly = true;

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Export);
    const { engine, table, file = STANDARD_STREAM } = args;
    if (flags.backup === undefined)
      return administering(engine, this.runDir(flags), async (admin) =>
        this.write(await admin.snapshot(table), file),
      );
    const { snapshotOfEntries } = await import('@coterie/sdk/define');
    await using backup = await openSeekable(flags.backup);
    try {
      await this.write(await snapshotOfEntries(() => backupEntries(backup, engine), table), file);
    } catch (error) {
      throw error instanceof RangeError
        ? usage(`cannot export from ${flags.backup}: ${error.message}`)
        : error;
    }
  }

  private async write(snapshot: TableSnapshot, file: string): Promise<void> {
    if (!snapshot.isCurrent)
      this.logToStderr(paint.warn('This node has no quorum, so it may lack the latest writes.'));
    const rows = await (file === STANDARD_STREAM ? exportToOutput(snapshot) : exportToFile(snapshot, file));
    if (rows !== undefined) this.logToStderr(`Exported ${rowsText(rows)}.`);
  }
}
