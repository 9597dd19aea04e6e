import { execFileSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { Args, Command, Flags, printable } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import { restore, type Restored, type RestoreOptions } from '../../index.js';

export default class Restore extends Command {
  static override summary = 'Restore a backup into the empty state folder of a stopped node';
  static override description =
    'This command works on stopped nodes. (To restore into a new cluster of running daemons, use "coterie cluster restore".) Stop all nodes, move their state folders aside, restore the same files on each node, and start the nodes again. If you give several files, no two of them may contain the same engine.';
  static override usage = 'restore FILES... FOLDER [--owner USER] [--json]';
  static override enableJsonFlag = true;
  static override strict = false;
  static override examples = [
    '<%= config.bin %> restore monday.backup /var/lib/coterie',
    '<%= config.bin %> restore - /data --owner 1000:1000 < monday.backup',
  ];
  static override args = {
    file: Args.string({
      description: 'A backup, or - for the standard input',
      required: true,
      ignoreStdin: true,
    }),
    folder: Args.string({
      description: 'The state folder, which must be empty or not yet exist',
      ignoreStdin: true,
    }),
  };
  static override flags = {
    owner: Flags.string({
      description:
        'User who runs the node, as a name or as UID:GID. Default when you run the command as root: the owner of the folder, or else the owner of its parent',
      helpValue: 'USER',
    }),
  };

  async run(): Promise<{ folder: string; records: Restored }> {
    const { argv, flags } = await this.parse(Restore);
    const paths = argv as string[];
    if (paths.length < 2) {
      const message = `name the state folder of a stopped node. For a new cluster of running daemons, run: coterie cluster restore ${paths[0]}`;
      throw new CoterieError('COTERIE_E_USAGE', message);
    }
    const folder = resolve(paths.at(-1)!);
    const records = await restore(paths.slice(0, -1), folder, { owner: ownerOf(flags.owner) });
    this.log(`${printable(folder)} has the state of: ${Object.keys(records).join(', ')}.`);
    if (process.geteuid?.() === 0) this.log(`It belongs to the user with the id ${statSync(folder).uid}.`);
    this.log('Restore the same on the other nodes, then start all of them.');
    return { folder, records };
  }
}

function ownerOf(user: string | undefined): RestoreOptions['owner'] {
  if (user === undefined) return undefined;
  const ids = /^(\d{1,10}):(\d{1,10})$/.exec(user);
  if (ids) return { uid: Number(ids[1]), gid: Number(ids[2]) };
  const id = (flag: string): number => Number(execFileSync('id', [flag, '--', user], { stdio: 'pipe' }));
  try {
    return { uid: id('-u'), gid: id('-g') };
  } catch (cause) {
    throw new CoterieError('COTERIE_E_RESTORE', `--owner: ${user} is neither a user nor UID:GID`, { cause });
  }
}
