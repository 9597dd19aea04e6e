import { Args } from '@coterie/cli-kit';
import { DatabaseCommand, explainRefusal, missing } from '../../database-command.js';

export default class DbDelete extends DatabaseCommand {
  static override summary = 'Delete a key of the database';
  static override args = { key: Args.string({ description: 'Full name of the key', required: true }) };
  static override enableJsonFlag = true;

  async run(): Promise<{ key: string }> {
    const { args, flags } = await this.parse(DbDelete);
    const { key } = args;
    await using database = await this.open(flags, key);
    if (!(await explainRefusal(key, database.delete(key)))) throw missing(key);
    this.noteIfLocal(key);
    return { key };
  }
}
