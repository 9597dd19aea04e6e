import { Flags } from '@oclif/core';
import { GenerateCommand, generatorArgs, generatorFlags } from '../../generate/command.js';

export default class GenerateEngine extends GenerateCommand {
  static override summary = 'Create an engine of your own';
  static override description =
    'Writes a package that contains an engine in a single file, and tests that run on a simulated cluster. The package builds, lints and passes its tests without changes. The command never overwrites a file.';
  static override examples = ['<%= config.bin %> generate engine my-engine --service 1027'];
  static override args = generatorArgs;
  static override flags = {
    ...generatorFlags,
    'low-level': Flags.boolean({
      summary:
        'Generate an engine with decorators, fixed message layouts and its own client. Use this if C programs must call the engine, because they need fixed layouts',
    }),
    service: Flags.integer({
      summary: 'Service number, 1024 to 65535; default: derived from the name',
    }),
  };

  protected readonly kind = 'engine';
}
