import { DaemonCommand, NOT_QUORATE, columns, printable } from '@coterie/cli-kit';
import { QuorumClient } from '../../../client.js';
import { nodeVotes, type NodeVotes } from '../../node-votes.js';

export default class QuorumNodes extends DaemonCommand {
  static override summary = 'Show the votes of every node';
  static override description = 'The exit code is 2 if the node is not quorate.';
  static override enableJsonFlag = true;
  protected override readOnly = true;

  async run(): Promise<{ nodes: NodeVotes[] }> {
    const { flags } = await this.parse(QuorumNodes);
    const runDir = this.exitIfHung(this.runDir(flags));
    await using client = await QuorumClient.connect({ runDir });
    const list = await nodeVotes(client, runDir);
    const rows = list.map(({ nodeId, name, votes, state }) => [
      `${nodeId}`,
      printable(name ?? ''),
      `${votes}`,
      state,
    ]);
    for (const line of columns([['node', 'name', 'votes', 'state'], ...rows], '')) this.log(line);
    if (!(await client.quorate())) process.exitCode = NOT_QUORATE;
    return { nodes: list };
  }
}
