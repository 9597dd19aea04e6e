import { Args, DaemonCommand, printable } from '@coterie/cli-kit';
import { Membership } from '../../cluster/membership.js';

interface Removed {
  readonly node: number;
  readonly stopped: boolean;
}

export default class Remove extends DaemonCommand {
  static override summary = 'Stop other nodes, and remove them from the configuration of all nodes';
  static override description =
    "Before the command stops a running node, it takes away the node's vote. The remaining nodes then no longer depend on that node, so they keep quorum and can continue to use the replicated state. If the command is interrupted, run it again.";
  static override usage = 'cluster remove NODES... [--json] [--run-dir FOLDER] [--node ID]';
  static override enableJsonFlag = true;
  static override strict = false;
  static override args = {
    member: Args.string({ description: 'Names or ids of the nodes', required: true }),
  };

  /** The first node is also at the top of the result. */
  async run(): Promise<Removed & { nodes: readonly Removed[] }> {
    const { argv, flags } = await this.parse(Remove);
    const removed = await new Membership(this.runDir(flags)).remove(argv as string[]);
    for (const { node, stopped } of removed) {
      const outcome = stopped
        ? 'Its daemon has stopped, and does not start again.'
        : 'It was not in the ring: make sure that it stays down.';
      this.log(`Node ${node.id}${node.name && ` (${printable(node.name)})`} is removed. ${outcome}`);
    }
    this.log('A removed machine still has the key. If you no longer trust it, run "coterie rotate-key".');
    const nodes = removed.map(({ node, stopped }) => ({ node: node.id, stopped }));
    return { ...nodes[0]!, nodes };
  }
}
