import { DaemonCommand, NOT_QUORATE, columns } from '@coterie/cli-kit';
import { readRing, type RingStatus } from '../../read-ring.js';

export default class QuorumStatus extends DaemonCommand {
  static override summary = 'Show whether this node is quorate, and the votes';
  static override description = 'The exit code is 2 if the node is not quorate.';
  static override enableJsonFlag = true;
  protected override readOnly = true;

  async run(): Promise<RingStatus> {
    const { flags } = await this.parse(QuorumStatus);
    const ring = await readRing(this.exitIfHung(this.runDir(flags)));
    const { votes } = ring;
    const rows = [
      ['quorate', ring.quorate ? 'yes' : 'no'],
      ['ring', ring.ring],
      ['members', ring.members.join(' ')],
      [
        'votes',
        votes
          ? `${votes.total} of ${votes.expected}, ${votes.needed} needed`
          : 'not counted: there is no quorum provider',
      ],
      ...(votes ? [['flags', votes.flags.join(' ') || 'none']] : []),
    ];
    for (const line of columns(rows, '')) this.log(line);
    if (!ring.quorate) process.exitCode = NOT_QUORATE;
    return ring;
  }
}
