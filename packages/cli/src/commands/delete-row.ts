import { Args, DaemonCommand } from '@coterie/cli-kit';
import { beginUndoable } from '../archive/undo-hint.js';
import { BULK_FLAGS, BULK_HELP, repairMatching } from '../data/bulk-repair.js';
import { toRowJson } from '../data/row-json.js';
import { VALUES_HELP, noSuchRow, valueOfWord } from '../data/words.js';
import { TABLE_ARGS, administering, usage } from '../engines/defined-engine.js';

export default class DeleteRow extends DaemonCommand {
  static override summary = 'Delete a row of a table, or all rows that match a filter';
  static override description = `${BULK_HELP} ${VALUES_HELP}`;
  static override examples = ['shop users 17', `shop carts --where 'changed<2026-07-03' --dry-run`].map(
    (words) => `<%= config.bin %> delete-row ${words}`,
  );
  static override args = {
    ...TABLE_ARGS,
    key: Args.string({ description: 'Key of the row, unless you give --where', ignoreStdin: true }),
  };
  static override flags = BULK_FLAGS;

  async run(): Promise<void> {
    const { args, flags } = await this.parse(DeleteRow);
    const { engine, table } = args;
    if ((args.key === undefined) === (flags.where === undefined)) throw usage('give either a key or --where');
    const word = args.key;
    if (word === undefined) {
      const repair = { table, change: 'delete', flags, log: (line: string) => this.log(line) } as const;
      const runDir = this.runDir(flags);
      return administering(engine, runDir, async (admin) =>
        repairMatching(admin, { ...repair, undoHint: await beginUndoable(admin, engine, runDir, flags) }),
      );
    }
    const key = await valueOfWord(word);
    await administering(engine, this.runDir(flags), async (admin) => {
      const before = await admin.get(table, key);
      if (before === undefined || !(await admin.delete(table, key))) throw usage(noSuchRow(table, word, key));
      this.log(`Deleted. It was: ${toRowJson(before.row)}`);
    });
  }
}
