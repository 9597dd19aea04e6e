import { Args } from '@coterie/cli-kit';
import { removePlugins } from 'create-coterie';
import { ChangeCommand, changeFlags } from '../../plugins/change-command.js';

export default class RemovePlugins extends ChangeCommand {
  static override summary = 'Remove plugins, and check the others';
  static override description =
    'Works like "plugins add", and also deletes the entries of "replace" and "providers" that choose these plugins. Their stored data stays. Restart the node afterwards. Exit code 1: nothing has changed, or the plugins had errors before and still have some.';
  static override examples = ['<%= config.bin %> plugins remove @acme/tracing'];
  static override strict = false;
  static override args = { plugins: Args.string({ description: 'Names of packages', required: true }) };
  static override flags = changeFlags;
  protected readonly isRepair = true;

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(RemovePlugins);
    this.change(flags, (folder, options) => removePlugins(folder, argv as string[], options));
  }
}
