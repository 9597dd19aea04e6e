import { DaemonCommand, explainErrors, numberArg } from '@coterie/cli-kit';
import { CsError } from '@coterie/sdk';
import { QuorumClient } from '../../../client.js';

export default class QuorumExpected extends DaemonCommand {
  static override summary = 'Set the expected votes on all nodes';
  static override description =
    'Before you lower the number, make sure that the missing nodes are down. Otherwise two partitions can be quorate at the same time (split brain).';
  static override args = {
    votes: numberArg({ description: 'Expected votes', required: true }),
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(QuorumExpected);
    await using client = await QuorumClient.connect({ runDir: this.runDir(flags) });
    await explainErrors(client.setExpected(args.votes), {
      [CsError.INVALID_PARAM]: 'the members of the ring have more votes than that, or would lose quorum',
      [CsError.NOT_EXIST]: 'this node does not count votes: quorum.provider is not corosync_votequorum',
    });
    this.log(`All nodes expect ${args.votes} votes now.`);
  }
}
