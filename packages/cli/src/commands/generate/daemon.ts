import { Flags } from '@oclif/core';
import { GenerateCommand, generatorArgs, generatorFlags } from '../../generate/command.js';

export default class GenerateDaemon extends GenerateCommand {
  static override summary = 'Create the project of a daemon';
  static override description =
    "Writes a project that lists the daemon's plugins as its dependencies, together with a corosync.conf, a cluster key and a systemd unit. The command never overwrites a file.";
  static override examples = ['<%= config.bin %> generate daemon my-daemon'];
  static override args = generatorArgs;
  static override flags = {
    ...generatorFlags,
    encrypt: Flags.boolean({
      summary: 'Encrypt the packets between the nodes with a new key',
      default: true,
      allowNo: true,
    }),
  };

  protected readonly kind = 'daemon';
}
