import { DaemonCommand, printable } from '@coterie/cli-kit';
import { TABLE_ARGS, administering } from '../engines/defined-engine.js';

export default class AcceptRows extends DaemonCommand {
  static override summary = 'Continue a rollout that has stopped at the rows, fields or indexes of a table';
  static override description =
    'The waiting node becomes ready, and its handlers read the rows as they are, although the rows lack what their type promises. The command changes no row, and "coterie status" keeps reporting the rows until you repair them. A command that changes such a row fails unless it makes the row fit, and so do a migration and an import. The command also confirms that a removed field or table has not been renamed, and that no code needs a removed field. A rollback ends the acceptance. Lookups in an index that cannot be built still fail. To see the rows first, run "coterie inspect ENGINE TABLE --unfit" on the waiting node.';
  static override examples = ['<%= config.bin %> accept-rows shop orders'];
  static override args = TABLE_ARGS;

  async run(): Promise<void> {
    const { args, flags } = await this.parse(AcceptRows);
    const { engine, table } = args;
    const isAccepted = await administering(engine, this.runDir(flags), (admin) => admin.accept(table));
    this.log(
      printable(
        isAccepted
          ? `Accepted. Handlers now read the rows of ${table} as they are, but can change a row only by making it fit. A migration and an import refuse such rows. If you roll back, the acceptance ends.`
          : `Nothing was changed, because no node waits for a repair of the rows of ${table}.`,
      ),
    );
  }
}
