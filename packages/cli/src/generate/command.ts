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

interface Options extends Pick<Choices, 'service' | 'encrypt' | 'lowLevel'> {
  readonly packageName: string | undefined;
  readonly flags: { directory?: string | undefined; yes: boolean; 'dry-run': boolean };
}

/** Writes a project from a template. On a terminal, it asks for missing options. */
export abstract class GenerateCommand extends Command {
  static override enableJsonFlag = true;

  protected async write(kind: Kind, { packageName, flags, ...choices }: Options): Promise<Generated> {
    const { directory, yes, 'dry-run': dryRun } = flags;
    const answers = await askFor({
      kind,
      directory,
      yes,
      ...choices,
      ...(packageName ? { packageName } : {}),
    });
    const generated = generate({ ...answers, dryRun }, process.cwd());
    this.log(describe(generated, dryRun));
    return generated;
  }
}
