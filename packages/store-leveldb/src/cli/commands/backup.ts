import { resolve } from 'node:path';
import { Args, DaemonCommand, printable } from '@coterie/cli-kit';
import { backup } from '../../client.js';

export default class Backup extends DaemonCommand {
  static override summary = 'Write an online backup of the durable state of all engines to a file';
  static override description = 'Only the owner can read the file. The command never overwrites a file.';
  static override enableJsonFlag = true;
  static override examples = ['<%= config.bin %> backup monday.backup'];
  static override args = { file: Args.string({ description: 'The new file', required: true }) };

  async run(): Promise<{ file: string; bytes: number }> {
    const { args, flags } = await this.parse(Backup);
    const file = resolve(args.file);
    const bytes = await backup(file, { runDir: this.runDir(flags) });
    this.log(`Wrote a backup of ${bytes} bytes to ${printable(file)}.`);
    return { file, bytes };
  }
}
