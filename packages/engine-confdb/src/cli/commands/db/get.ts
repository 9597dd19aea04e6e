import { Args, printable } from '@coterie/cli-kit';
import { DatabaseCommand, explainRefusal, missing } from '../../database-command.js';
import { plainValue, showValue, type TypeName } from '../../value.js';

export default class DbGet extends DatabaseCommand {
  static override summary = 'Print the value of a key of the database';
  static override args = { key: Args.string({ description: 'Full name of the key', required: true }) };
  static override enableJsonFlag = true;
  protected override readonly onlyReads = true;
  protected override readOnly = true;

  async run(): Promise<{ key: string; type: TypeName; value: string | number }> {
    const { args, flags } = await this.parse(DbGet);
    await using database = await this.open(flags, args.key);
    const stored = await explainRefusal(args.key, database.get(args.key));
    if (stored === undefined) throw missing(args.key);
    this.log(printable(showValue(stored)));
    return { key: args.key, ...plainValue(stored) };
  }
}
