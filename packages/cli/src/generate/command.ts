import { askFor, generate, type Generated, type Kind } from 'create-coterie';
import { Args, Command, Flags } from '@coterie/cli-kit';

export const generatorArgs = {
  name: Args.string({ description: 'Name of the npm package; prompted for if missing' }),
};
export const generatorFlags = {
  directory: Flags.string({
    summary: 'Folder for the files; default: a folder with the name of the package',
    helpValue: 'FOLDER',
  }),
  yes: Flags.boolean({ char: 'y', summary: 'Do not prompt' }),
  'dry-run': Flags.boolean({ summary: 'List the files without writing them' }),
};

interface Options {
  readonly packageName: string | undefined;
  readonly service?: number | undefined;
  /** Only for a daemon. */
  readonly encrypt?: boolean | undefined;
  /** Only for an engine. */
  readonly lowLevel?: boolean | undefined;
  readonly flags: { directory?: string | undefined; yes: boolean; 'dry-run': boolean };
}

/** Writes a project from a template. On a terminal, it asks for missing options. */
export abstract class GenerateCommand extends Command {
  static override enableJsonFlag = true;

  protected async write(
    kind: Kind,
    { packageName, service, encrypt, lowLevel, flags }: Options,
  ): Promise<Generated> {
    const { directory, yes, 'dry-run': dryRun } = flags;
    const answers = await askFor({
      kind,
      service,
      directory,
      encrypt,
      lowLevel,
      yes,
      ...(packageName ? { packageName } : {}),
    });
    const generated = generate({ ...answers, dryRun }, process.cwd());
    this.log(`${generated.project.directory} ${dryRun ? 'would contain' : 'contains'}`);
    for (const path of generated.files) this.log(`  ${path}`);
    if (!dryRun) this.log(`\nNext:\n${generated.next.map((line) => `  ${line}`).join('\n')}`);
    return generated;
  }
}
