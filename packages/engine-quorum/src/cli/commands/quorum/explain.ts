import { DaemonCommand, NOT_QUORATE } from '@coterie/cli-kit';
import { QuorumClient, type Explanation, type QuorumChange } from '../../../client.js';
import { describeChange } from '../../changes.js';
import { nodeVotes } from '../../node-votes.js';

export default class QuorumExplain extends DaemonCommand {
  static override summary = 'Explain why this node is quorate or not, and what would change that';
  static override description = 'The exit code is 2 if the node is not quorate.';
  static override enableJsonFlag = true;
  protected override readOnly = true;

  async run(): Promise<Explanation> {
    const { flags } = await this.parse(QuorumExplain);
    const runDir = this.exitIfHung(this.runDir(flags));
    await using client = await QuorumClient.connect({ runDir });
    const explanation = await client.explain();
    const { quorate, reason, changes } = explanation;
    this.log(`${quorate ? 'Quorate' : 'Not quorate'}: ${reason}.`);
    if (changes.length > 0)
      this.log(quorate ? 'Each of these would cost it quorum:' : 'Each of these would make it quorate:');
    for (const line of await describeChanges(client, runDir, changes)) this.log(`  ${line}`);
    if (!quorate) process.exitCode = NOT_QUORATE;
    return explanation;
  }
}

async function describeChanges(
  client: QuorumClient,
  runDir: string,
  changes: readonly QuorumChange[],
): Promise<string[]> {
  if (changes.every(({ nodes }) => nodes.length < 2))
    return changes.map((change) => describeChange(change, [], false));
  const { nodeId: self, flags } = await client.info();
  const others = (await nodeVotes(client, runDir)).filter(({ nodeId }) => nodeId !== self);
  return changes.map((change) => {
    const joins = change.what === 'join';
    const candidates = others.filter(({ state }) => (state === 'absent') === joins);
    // wait_for_all ends early with a node that has been quorate elsewhere, so nodes are not interchangeable.
    return describeChange(change, candidates, !flags.autoTieBreaker && !(joins && flags.waitForAll));
  });
}
