import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Args, Command } from '@coterie/cli-kit';
import { addedProject, packageFiles } from '@coterie/core/project';
import { installPackages, writeAliases } from 'create-coterie';
import { installedPlugins } from '../../plugins/installed.js';
import { showProblems } from '../../plugins/problems.js';
import { planOf, pluginProject, projectFlag } from '../../plugins/project.js';
import { usage } from '../../usage.js';

export default class AddPlugins extends Command {
  static override summary = 'Install or upgrade plugins, and check them';
  static override description =
    'Runs the package manager in the project at or above the current folder, or in /etc/coterie/plugins for the system package. A project with the package coterie first gets aliases in vendor/, through which plugins import its SDK. Restart the node afterwards. Exit code 1: a daemon would not start.';
  static override examples = [
    '<%= config.bin %> plugins add @acme/tracing',
    '<%= config.bin %> plugins add ./stock-0.1.0.tgz',
  ];
  static override strict = false;
  static override args = {
    plugins: Args.string({ description: 'Names, with or without a version, or tarballs', required: true }),
  };
  static override flags = { project: projectFlag() };

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(AddPlugins);
    const project = pluginProject(flags.project);
    const folder = addedProject(project, packageFiles) ?? project;
    if (!existsSync(join(folder, 'package.json')) || folder.includes('/node_modules/'))
      throw usage(
        'there is no package.json at or above this folder: run this in a project, or name one with --project',
      );
    const wanted = (argv as string[]).map((each) =>
      /^\.|\.tgz$/.test(each) && existsSync(each) ? resolve(each) : each,
    );
    writeAliases(folder);
    installPackages(folder, wanted);
    showProblems((await installedPlugins(await planOf(project))).problems, (line) => this.log(line));
  }
}
