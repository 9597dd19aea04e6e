import { Args, DaemonCommand, Flags } from '@coterie/cli-kit';
import { ANY_KEY_FLAG, KindCheck, warning } from '../data/kind-check.js';
import { toRowJson } from '../data/row-json.js';
import { VALUES_HELP, noSuchRow, valueOfWord } from '../data/words.js';
import { TABLE_ARGS, administering, inspecting, usage } from '../engines/defined-engine.js';

export default class SetRow extends DaemonCommand {
  static override summary = 'Replace a row of a table, in a transaction';
  static override description = `Give the complete row, with the fields that the node's current code expects after all migrations. ${VALUES_HELP}`;
  static override examples = [`<%= config.bin %> set-row shop users 17 '{"email":"ada@example.org"}'`];
  static override args = {
    ...TABLE_ARGS,
    key: Args.string({ description: 'Key of the row', required: true, ignoreStdin: true }),
    row: Args.string({ description: 'The new row', required: true, ignoreStdin: true }),
  };
  static override flags = {
    create: Flags.boolean({ summary: 'Add the row if no row with this key exists', default: false }),
    'any-key': ANY_KEY_FLAG,
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(SetRow);
    const { engine, table } = args;
    const key = await valueOfWord(args.key);
    const row = await valueOfWord(args.row);
    const runDir = this.runDir(flags);
    await administering(engine, runDir, async (admin) => {
      const before = await admin.get(table, key);
      const kinds = await inspecting(engine, runDir, (inspector) => KindCheck.of(inspector, admin, table));
      const fault =
        before === undefined && flags.create && !flags['any-key'] ? kinds.keyFault(key) : undefined;
      if (fault !== undefined) throw usage(fault);
      if (!(await admin.set(table, key, row, { create: flags.create })))
        throw usage(`${noSuchRow(table, args.key, key)}: --create adds it`);
      for (const message of kinds.warnings({ key, row })) warning(message);
      this.log(before === undefined ? 'Added.' : `Replaced. It was: ${toRowJson(before.row)}`);
    });
  }
}
