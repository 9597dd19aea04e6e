import { DaemonCommand, printable } from '@coterie/cli-kit';
import { confirmed } from '../confirmed.js';
import { TABLE_ARGS, administering } from '../engines/defined-engine.js';

export default class DropTable extends DaemonCommand {
  static override summary = "Permanently delete a table that the engine's code no longer declares";
  static override description =
    "All nodes must be running, and none of them may run code that declares the table. To keep the table's rows, export them first.";
  static override examples = ['<%= config.bin %> drop-table shop carts'];
  static override args = TABLE_ARGS;

  async run(): Promise<void> {
    const { args, flags } = await this.parse(DropTable);
    const { engine, table } = args;
    this.log(printable(`This deletes the table ${table} of ${engine} with all its rows, for good.`));
    if (!(await confirmed())) return this.log('Nothing was changed.');
    await administering(engine, this.runDir(flags), (admin) => admin.drop(table));
    this.log('Dropped.');
  }
}
