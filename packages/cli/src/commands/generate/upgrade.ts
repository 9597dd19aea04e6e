import { Command } from '@coterie/cli-kit';
import { projectAt } from '@coterie/cli-kit/internal';
import { Args } from '@oclif/core';
import { reviewUnitFiles, upgradeProject } from 'create-coterie';
import { checkPackageJson } from '../../plugins/package-json.js';

export default class GenerateUpgrade extends Command {
  static override summary = 'Move a generated project to the release of this command';
  static override description =
    "Replaces Coterie's tarballs in vendor/ and their lines in package.json, and installs them. Other dependencies keep their locked versions. Run the command of the new release, and not that of the project.";
  static override examples = ['npx --package ./coterie-0.1.4.tgz <%= config.bin %> generate upgrade'];
  static override args = {
    folder: Args.string({ description: 'Folder of the project; default: the current project' }),
  };

  async run(): Promise<void> {
    const { args } = await this.parse(GenerateUpgrade);
    const folder = args.folder ?? projectAt(process.cwd());
    checkPackageJson(folder);
    const { version, tarballs } = upgradeProject(folder);
    this.log(
      `${folder} has Coterie ${version}, in ${tarballs} tarballs. Commit vendor/, package.json and the lock file.`,
    );
    for (const report of reviewUnitFiles(folder)) this.log(report);
  }
}
