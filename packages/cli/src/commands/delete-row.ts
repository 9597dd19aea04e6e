import { Args, DaemonCommand } from '@coterie/cli-kit';
import { toRowJson } from '../data/row-json.js';
import { VALUES_HELP, noSuchRow, valueOfWord } from '../data/words.js';
import { TABLE_ARGS, administering, usage } from '../engines/defined-engine.js';

export default class DeleteRow extends DaemonCommand {
  static override summary = 'Delete a row of a table, in a transaction';
  static override description = VALUES_HELP;
  static override examples = ['<%= config.bin %> delete-row shop users 17'];
  static override args = {
    ...TABLE_ARGS,
    key: Args.string({ description: 'Key of the row', required: true, ignoreStdin: true }),
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(DeleteRow);
    const { engine, table } = args;
    const key = await valueOfWord(args.key);
    await administering(engine, this.runDir(flags), async (admin) => {
      const before = await admin.get(table, key);
      if (before === undefined || !(await admin.delete(table, key)))
        throw usage(noSuchRow(table, args.key, key));
      this.log(`Deleted. It was: ${toRowJson(before.row)}`);
    });
  }
}
