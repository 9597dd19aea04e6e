import { Args, paint } from '@coterie/cli-kit';
import { removePlugins } from 'create-coterie';
import { ChangeCommand, changeFlags } from '../../plugins/change-command.js';
import { planOf, pluginProject } from '../../plugins/project.js';

const STORE = '@coterie/store-leveldb';

export default class RemovePlugins extends ChangeCommand {
  static override summary = 'Remove plugins, and check the remaining plugins';
  static override description =
    'Works like "plugins add". If the settings coterie.replace or coterie.providers in package.json select a removed plugin, the command deletes those entries too. The data that these plugins have stored is kept. Before you remove a replicated engine, add its name to quorum.retired_engines. Restart the node afterwards. The exit code is 1 if nothing was changed. If the project\'s plugins have errors both before and after the removal, the command removes the plugins but also exits with 1.';
  static override examples = ['<%= config.bin %> plugins remove @acme/tracing'];
  static override strict = false;
  static override args = { plugins: Args.string({ description: 'Names of packages', required: true }) };
  static override flags = changeFlags;
  protected readonly isRepair = true;

  async run(): Promise<void> {
    const { argv, flags } = await this.parse(RemovePlugins);
    const names = argv as string[];
    // The change may move this command's own modules, so the project can be read only before it.
    const { found } = await planOf(pluginProject(flags.project));
    const remaining = await this.change(flags, (folder, options) => removePlugins(folder, names, options));
    const warn = (text: string): void => this.log(paint.warn(`warning: ${text}`));
    for (const { packageName } of remaining)
      if (names.includes(packageName))
        warn(`${packageName} still runs, because another plugin depends on it`);
    // No manifest says whether its engine is replicated or durable.
    const removed = found
      .filter(({ packageName }) => !remaining.some((each) => each.packageName === packageName))
      .flatMap(({ manifest }) => manifest.services.map(({ name }) => name));
    if (removed.length > 0)
      warn(
        `a node does not become ready without a replicated engine that it or its cluster has run. Before you restart the node, add each of these engines that has replicated state to quorum.retired_engines in corosync.conf: ${removed.join(' ')}`,
      );
    if (names.includes(STORE) && !remaining.some(({ provides }) => provides.includes('store@1')))
      warn(
        `without a store, the node does not start with an engine that is durable, and suspends the checkpoints if they have durable tables. "coterie plugins add ${STORE}" undoes this`,
      );
  }
}
