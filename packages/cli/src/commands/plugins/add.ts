import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { Args, Flags } from '@coterie/cli-kit';
import { addPlugins } from 'create-coterie';
import { ChangeCommand, changeFlags } from '../../plugins/change-command.js';

export default class AddPlugins extends ChangeCommand {
  static override summary = 'Install or upgrade plugins, and check them';
  static override description =
    'Changes the project in or above the current folder, or /etc/coterie/plugins if Coterie is installed as a system package. The command runs the package manager in a copy of the project, and the copy replaces the installation only if it passes the checks of "coteried -t". It copies tarballs into the folder vendor/. If the project depends on the coterie package, the command also creates small alias packages there. They let plugins import the SDK that the coterie package contains. Restart the node afterwards. The exit code is 1 if the installation failed or a daemon would not start. In that case, nothing has changed.';
  static override examples = [
    '<%= config.bin %> plugins add @acme/tracing',
    '<%= config.bin %> plugins add ./stock-0.1.0.tgz',
    '<%= config.bin %> plugins add @acme/quorum --replace @coterie/engine-quorum',
  ];
  static override strict = false;
  static override args = {
    plugins: Args.string({
      description: 'Package names, with or without a version, or tarballs',
      required: true,
    }),
  };
  static override flags = {
    ...changeFlags,
    replace: Flags.string({
      summary: 'Existing plugin that the first of the added plugins replaces',
      helpValue: 'PACKAGE',
    }),
  };
  protected readonly isRepair = false;

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(AddPlugins);
    const wanted = (argv as string[]).map((each) =>
      /^\.|\.tgz$/.test(each) && existsSync(each) ? resolve(each) : each,
    );
    await this.change(flags, (folder, options) =>
      addPlugins(folder, wanted, { ...options, replace: flags.replace }),
    );
  }
}
