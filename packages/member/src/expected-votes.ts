import {
  value,
  type Cluster,
  type Database,
  type Nodelist,
  type Timer,
  type Timers,
  type Votes,
} from '@coterie/sdk';

const VOTERS = 'runtime.services.checkpoints.voters';
const EXPECTED = 'quorum.expected_votes';

/**
 * votequorum expects the most votes that it has seen, until an administrator lowers them. A member has none, so after a
 * scale-down from five to three it would need all three. This lowers them when the listed voters and the agreed ones
 * are all here. Those that a rollout has unlisted are back without a vote by then, so the next restart of a voter keeps
 * the quorum.
 */
export class ExpectedVotes {
  private readonly timer: Timer;

  constructor(
    private readonly cluster: Cluster,
    private readonly nodelist: Nodelist,
    private readonly database: Database,
    private readonly votes: Votes,
    timers: Timers,
  ) {
    this.timer = timers.timer(() => this.lower());
    database.onChange([VOTERS], () => this.check());
  }

  check(): void {
    this.timer.start(0);
  }

  private lower(): void {
    const { cluster, database } = this;
    const count = this.votes.count();
    if (cluster.synchronising || count?.byMajority !== true || database.get(EXPECTED) !== undefined) return;
    const listed = this.nodelist.nodes.filter(({ votes }) => votes > 0);
    const agreed = database.get(VOTERS)?.value.toString().split(' ').map(Number);
    // A member whose list still has a replica that gave up its vote would raise the expected votes again.
    const complete =
      listed.every(({ nodeId }) => (count.members.get(nodeId) ?? 0) > 0) &&
      agreed?.every((node) => count.members.has(node));
    // The quorum stays high after a member with the longer list has left, even if the others never expected its votes.
    const excessive = count.expected > count.total || count.needed > Math.floor(count.total / 2) + 1;
    if (!complete || !excessive) return;
    // votequorum takes a changed setting as a reload, and tells all members. It never expects fewer votes than are
    // present.
    database.set(EXPECTED, value.u32(listed.length));
    database.delete(EXPECTED);
  }
}
