import { resolve } from 'node:path';
import { Args, Command, printable } from '@coterie/cli-kit';
import { restore, type Restored } from '../../index.js';

export default class Restore extends Command {
  static override summary = 'Restore a backup into the empty state folder of a stopped node';
  static override description =
    'Stop all nodes, move their state folders aside, restore the same file on each of them, and start them. Run it as the user of the node.';
  static override enableJsonFlag = true;
  static override examples = ['<%= config.bin %> restore monday.backup /var/lib/coterie'];
  static override args = {
    file: Args.string({ description: 'A file of "coterie backup"', required: true }),
    folder: Args.string({ description: 'The state folder, empty or missing', required: true }),
  };

  async run(): Promise<{ folder: string; records: Restored }> {
    const { args } = await this.parse(Restore);
    const folder = resolve(args.folder);
    const records = await restore(args.file, folder);
    this.log(`${printable(folder)} has the state of: ${Object.keys(records).join(', ')}.`);
    this.log('Restore the same file on the other nodes, then start all of them.');
    return { folder, records };
  }
}
