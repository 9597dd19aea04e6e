import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { Args, Flags } from '@coterie/cli-kit';
import { addPlugins } from 'create-coterie';
import { ChangeCommand, changeFlags } from '../../plugins/change-command.js';

export default class AddPlugins extends ChangeCommand {
  static override summary = 'Install or upgrade plugins, and check them';
  static override description =
    'Changes the project at or above the current folder, or /etc/coterie/plugins for the system package. Its package manager runs in a copy, which replaces the installation only if it passes the checks of "coteried -t". A project with the package coterie also gets aliases in vendor/, through which plugins import its SDK. Restart the node afterwards. Exit code 1: the installation has failed or a daemon would not start, and nothing has changed.';
  static override examples = [
    '<%= config.bin %> plugins add @acme/tracing',
    '<%= config.bin %> plugins add ./stock-0.1.0.tgz',
    '<%= config.bin %> plugins add @acme/quorum --replace @coterie/engine-quorum',
  ];
  static override strict = false;
  static override args = {
    plugins: Args.string({ description: 'Names, with or without a version, or tarballs', required: true }),
  };
  static override flags = {
    ...changeFlags,
    replace: Flags.string({ summary: 'Plugin that the first added one replaces', helpValue: 'PACKAGE' }),
  };
  protected readonly isRepair = false;

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(AddPlugins);
    const wanted = (argv as string[]).map((each) =>
      /^\.|\.tgz$/.test(each) && existsSync(each) ? resolve(each) : each,
    );
    this.change(flags, (folder, options) =>
      addPlugins(folder, wanted, { ...options, replace: flags.replace }),
    );
  }
}
