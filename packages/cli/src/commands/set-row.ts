import { Args, DaemonCommand, Flags } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import { beginUndoable } from '../archive/undo-hint.js';
import { BULK_FLAGS, BULK_HELP, repairMatching } from '../data/bulk-repair.js';
import { ANY_KEY_FLAG, KindCheck, warning } from '../data/kind-check.js';
import { mergeAdvice } from '../data/row-advice.js';
import { toRowJson } from '../data/row-json.js';
import { VALUES_HELP, noSuchRow, valueOfWord } from '../data/words.js';
import { TABLE_ARGS, administering, inspecting, usage } from '../engines/defined-engine.js';

export default class SetRow extends DaemonCommand {
  static override summary = 'Replace a row of a table, or change some fields of one row or of many';
  static override description = `Give the complete row, with the fields that the node's current code expects after all migrations. With --merge, give only the fields to change. Nested objects are merged too, and the value {"$":"undefined"} removes a field. ${BULK_HELP} ${VALUES_HELP}`;
  static override examples = [
    `shop users 17 '{"email":"ada@example.org"}'`,
    `shop users --merge --where team=desk '{"team":"support"}'`,
  ].map((words) => `<%= config.bin %> set-row ${words}`);
  static override args = {
    ...TABLE_ARGS,
    key: Args.string({ description: 'Key of the row. Leave it out if you give --where', ignoreStdin: true }),
    row: Args.string({ description: 'The new row, or with --merge the fields to change', ignoreStdin: true }),
  };
  static override flags = {
    create: Flags.boolean({ summary: 'Add the row if no row with this key exists', exclusive: ['merge'] }),
    'any-key': ANY_KEY_FLAG,
    merge: Flags.boolean({ summary: 'Change the given fields, and keep all others' }),
    ...BULK_FLAGS,
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(SetRow);
    const { engine, table } = args;
    const isBulk = flags.where !== undefined;
    if (isBulk && !flags.merge) throw usage('--where needs --merge, so that each row keeps its other fields');
    if (args.key === undefined || isBulk === (args.row !== undefined))
      throw usage('give a key and a row, or --merge, --where and the fields to change');
    const word = args.key;
    const row = await valueOfWord(args.row ?? word);
    if (flags.merge && (row === null || Object.getPrototypeOf(row ?? 0) !== Object.prototype))
      throw usage(`--merge takes an object with the fields to change, such as '{"team":"support"}'`);
    const runDir = this.runDir(flags);
    await administering(engine, runDir, async (admin) => {
      const kinds = await inspecting(engine, runDir, (inspector) => KindCheck.of(inspector, admin, table));
      const withForms = async (error: unknown): Promise<never> => {
        if (!(error instanceof CoterieError) || error.code !== 'COTERIE_E_CALL_INVALID') throw error;
        const advice = mergeAdvice(row, await admin.rowType(table));
        throw new CoterieError(error.code, [error.message, ...advice].join('. '));
      };
      if (isBulk) {
        for (const message of kinds.fieldWarnings(row as object)) warning(message);
        return repairMatching(admin, {
          table,
          change: row as object,
          flags,
          log: (line) => this.log(line),
          undoHint: await beginUndoable(admin, engine, runDir, flags),
        }).catch(withForms);
      }
      const key = await valueOfWord(word);
      const before = await admin.get(table, key);
      if (flags.merge) {
        if (before === undefined) throw usage(noSuchRow(table, word, key));
        const count = await admin.amend(table, [key], [], row as object).catch(withForms);
        this.log(`${count === 0 ? 'Nothing was changed' : 'Changed'}. It was: ${toRowJson(before.row)}`);
      } else {
        const fault =
          before === undefined && flags.create && !flags['any-key'] ? kinds.keyFault(key) : undefined;
        if (fault !== undefined) throw usage(fault);
        if (!(await admin.set(table, key, row, { create: flags.create })))
          throw usage(`${noSuchRow(table, word, key)}: --create adds it`);
        this.log(before === undefined ? 'Added.' : `Replaced. It was: ${toRowJson(before.row)}`);
      }
      for (const message of kinds.warnings({ key, row })) warning(message);
    });
  }
}
