import { askFor, generate, type Generated, type Kind, describe, type Choices } from 'create-coterie';
import { Args, Command, Flags } from '@coterie/cli-kit';

export const generatorArgs = {
  name: Args.string({ description: 'Name of the npm package; if you omit it, the command asks for it' }),
};
export const generatorFlags = {
  directory: Flags.string({
    summary: 'Folder in which to write the files; default: a folder named after the package',
    helpValue: 'FOLDER',
  }),
  yes: Flags.boolean({ char: 'y', summary: 'Do not prompt' }),
  'dry-run': Flags.boolean({ summary: 'List the files without writing them' }),
};

/** The flags that only some kinds of project have. */
type KindFlags = Pick<Choices, 'service' | 'encrypt'> & { readonly 'low-level'?: boolean };

/** Writes a project from a template. On a terminal, it asks for missing options. */
export abstract class GenerateCommand extends Command {
  static override enableJsonFlag = true;
  // Each subclass has to declare these again, because oclif's parser ignores inherited static properties.
  static override args = generatorArgs;
  static override flags = generatorFlags;

  protected abstract readonly kind: Kind;

  async run(): Promise<Generated> {
    const { args, flags } = await this.parse(this.ctor as typeof GenerateCommand);
    const { directory, yes, 'dry-run': dryRun } = flags;
    const { service, encrypt, 'low-level': lowLevel } = flags as KindFlags;
    const wanted = { kind: this.kind, directory, yes, service, encrypt, lowLevel };
    const answers = await askFor({ ...wanted, ...(args.name ? { packageName: args.name } : {}) });
    const generated = generate({ ...answers, dryRun }, process.cwd());
    this.log(describe(generated, dryRun));
    return generated;
  }
}
