import { Flags } from '@oclif/core';
import type { Generated } from 'create-coterie';
import { GenerateCommand, generatorArgs, generatorFlags } from '../../generate/command.js';

export default class GenerateEngine extends GenerateCommand {
  static override summary = 'Create an engine of your own';
  static override description =
    'Writes a package with an engine in one file, and its tests on a simulated cluster. It builds, lints and passes its tests without changes. The command never overwrites a file.';
  static override examples = ['<%= config.bin %> generate engine my-engine --service 1027'];
  static override args = generatorArgs;
  static override flags = {
    ...generatorFlags,
    'low-level': Flags.boolean({
      summary: 'Use decorators, fixed layouts and a client of its own, as programs in C need them',
    }),
    service: Flags.integer({
      summary: 'Service number, 1024 to 65535; default: derived from the name',
    }),
  };

  async run(): Promise<Generated> {
    const { args, flags } = await this.parse(GenerateEngine);
    const { service, 'low-level': lowLevel } = flags;
    return this.write('engine', { packageName: args.name, service, lowLevel, flags });
  }
}
