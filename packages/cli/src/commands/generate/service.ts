import { GenerateCommand, generatorArgs, generatorFlags } from '../../generate/command.js';

export default class GenerateService extends GenerateCommand {
  static override summary = 'Create a plugin that provides a service to other plugins';
  static override description =
    'Writes a package that contains an injection token, a provider for that token, and tests. The package builds, lints and passes its tests without changes. The command never overwrites a file.';
  static override examples = ['<%= config.bin %> generate service my-service'];
  static override args = generatorArgs;
  static override flags = generatorFlags;

  protected readonly kind = 'service';
}
