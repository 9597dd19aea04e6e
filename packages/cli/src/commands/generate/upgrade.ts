import { Command, Flags } from '@coterie/cli-kit';
import { projectAt } from '@coterie/cli-kit/internal';
import { Args } from '@oclif/core';
import { reviewUnitFiles, upgradeProject } from 'create-coterie';
import { checkPackageJson } from '../../plugins/package-json.js';

export default class GenerateUpgrade extends Command {
  static override summary = "Upgrade a generated project to this command's release of Coterie";
  static override description =
    "Replaces Coterie's tarballs in vendor/, updates their entries in package.json, and installs them. Other dependencies keep their locked versions. Run the coterie command from the new release, not the command that is installed in the project.";
  static override examples = ['npx --package ./coterie-VERSION.tgz <%= config.bin %> generate upgrade'];
  static override args = {
    folder: Args.string({ description: 'Folder of the project; default: the current project' }),
  };
  static override flags = {
    'ignore-scripts': Flags.boolean({ summary: 'Do not run the install scripts of packages' }),
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(GenerateUpgrade);
    const folder = args.folder ?? projectAt(process.cwd());
    checkPackageJson(folder);
    const { version, tarballs } = upgradeProject(folder, { ignoreScripts: flags['ignore-scripts'] });
    this.log(
      `${folder} has Coterie ${version}, in ${tarballs} tarballs. Commit vendor/, package.json and the lock file.`,
    );
    for (const report of reviewUnitFiles(folder)) this.log(report);
  }
}
