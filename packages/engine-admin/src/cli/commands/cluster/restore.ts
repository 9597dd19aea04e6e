import { Args, Command } from '@coterie/cli-kit';
import { CoterieError } from '@coterie/sdk';
import { defaultRunDir } from '@coterie/sdk/client';
import { nodesOf } from '../../../conf-text.js';
import { connectAdmin } from '../../cluster/admin.js';
import { installationOf, MACHINE, type Installation } from '../../cluster/installation.js';
import { stateDirOf } from '../../cluster/node-files.js';
import { nodeView, type NodeView } from '../../cluster/node-view.js';
import { refusal } from '../../cluster/refusal.js';
import { Restoration } from '../../cluster/restoration.js';
import { Service } from '../../cluster/service.js';

const RESTORE_STOPPED =
  'stop all nodes, move their state folders aside, run "coterie restore FILE FOLDER" for each, and start them again';

export default class Restore extends Command {
  static override summary = 'Restore a backup into a new, empty cluster of daemons';
  static override description =
    'Run this command on one node while all nodes are in the ring. It restarts the daemon on that node, and the other nodes then adopt the restored state.';
  static override usage = 'cluster restore FILES... [--json]';
  static override enableJsonFlag = true;
  static override strict = false;
  static override examples = ['<%= config.bin %> cluster restore monday.backup'];
  static override args = {
    file: Args.string({
      description:
        'Files written by "coterie backup", or - for standard input. No two files may contain the same engine',
      required: true,
      ignoreStdin: true,
    }),
  };

  async run(): Promise<{ records: Readonly<Record<string, number>> }> {
    const { argv } = await this.parse(Restore);
    const say = (line: string): void => this.log(line);
    const { text, installation } = await configuration(this.config.root);
    const service = await Service.find(installation, this.config.root, say);
    using restoration = new Restoration(stateDirOf(text), (await wholeCluster(text)).node);
    await restoration.unpack(argv as string[], this.config.root);
    const { engines } = await wholeCluster(text);
    restoration.mustFit(engines);
    await service.restart(() => {
      // A program may have written until the daemon stopped.
      restoration.mustFit(engines);
      restoration.commit(say);
    });
    const { records } = restoration;
    say(`The cluster has the state of: ${Object.keys(records).join(', ')}.`);
    return { records };
  }
}

/** Refuses a daemon that this command would not know how to restart. */
async function configuration(cli: string): Promise<{ text: string; installation: Installation }> {
  await using admin = await connectAdmin(defaultRunDir(), RESTORE_STOPPED).catch((error: unknown) => {
    if (!(error instanceof CoterieError) || error.code !== 'COTERIE_E_CLIENT_ABSENT') throw error;
    throw refusal(
      `this command restores only into running daemons that "coterie cluster create" has formed. For members, ${RESTORE_STOPPED}`,
      error,
    );
  });
  const { path, text } = await admin.read();
  const installation = path === MACHINE.conf ? MACHINE : installationOf(cli);
  if (path === installation.conf) return { text, installation };
  throw refusal(
    `the daemon runs with ${path}, so this command cannot restart it. Instead, ${RESTORE_STOPPED}`,
  );
}

/** A restored state begins only on a ring of all nodes. */
async function wholeCluster(text: string): Promise<NodeView> {
  const view = await nodeView(defaultRunDir());
  const absent = nodesOf(text).flatMap(({ id }) => (view.members.includes(id) ? [] : id));
  if (absent.length > 0)
    throw refusal(
      `a restore needs all nodes. Start node ${absent.join(', ')}. If that is not possible, run: coterie cluster remove ${absent.join(' ')}`,
    );
  if (view.waiting !== undefined)
    throw refusal(`this node is not ready: ${view.waiting}. "coterie status" says what to do`);
  return view;
}
