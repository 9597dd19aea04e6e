import { GenerateCommand, generatorArgs, generatorFlags } from '../../generate/command.js';

export default class GenerateTransport extends GenerateCommand {
  static override summary = 'Create a transport of your own';
  static override description =
    'Writes a package that contains a loopback transport and its tests. The package builds, lints and passes its tests without changes. The command never overwrites a file.';
  static override examples = ['<%= config.bin %> generate transport my-transport'];
  static override args = generatorArgs;
  static override flags = generatorFlags;

  protected readonly kind = 'transport';
}
