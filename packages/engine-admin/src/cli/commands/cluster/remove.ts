import { Args, DaemonCommand, printable } from '@coterie/cli-kit';
import { Membership } from '../../cluster/membership.js';

export default class Remove extends DaemonCommand {
  static override summary = 'Stop another node, and remove it from the configuration of all nodes';
  static override description =
    'The node first loses its vote, so the others keep quorum and the replicated state. If the command is interrupted, repeat it.';
  static override enableJsonFlag = true;
  static override args = {
    member: Args.string({ description: 'Name or id of the node', required: true }),
  };

  async run(): Promise<{ node: number; stopped: boolean }> {
    const { args, flags } = await this.parse(Remove);
    const { node, stopped } = await new Membership(this.runDir(flags)).remove(args.member);
    this.log(
      `Node ${node.id}${node.name && ` (${printable(node.name)})`} is removed. ${stopped ? 'Its daemon has stopped.' : 'It was not in the ring.'}`,
    );
    this.log(
      'On that machine, disable the service and delete the key. If you no longer trust it, change the key of the cluster.',
    );
    return { node: node.id, stopped };
  }
}
