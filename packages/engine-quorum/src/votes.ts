import type { NodeId, RingId, View } from '@coterie/sdk';
import { hasWinningDevice, hasTieBreaker, majority, tally, type Tally } from './calculation.js';
import { NodeFlag, NodeState, NodeTable, type VotingNode } from './nodes.js';
import type { FixedRules, Rules, TieBreaker } from './rules.js';

/** The votes and flags that a node reports about itself. */
export type NodeReport = Readonly<Pick<VotingNode, 'votes' | 'expectedVotes' | 'flags'>>;

interface Change {
  /** Whether quorum may become smaller. Otherwise it can only grow. */
  readonly decrease: boolean;
  /** Whether to reduce the expected votes to the votes of the nodes that are present. */
  readonly byMembers: boolean;
}

/**
 * Counts votes and decides whether this partition is quorate. This class holds all of votequorum's state, but does not
 * deal with messages, clients or timers. Nodes that receive the same reports in the same order reach the same decision.
 */
export class Votes {
  readonly nodes: NodeTable;
  /** The number of votes needed for quorum. */
  quorum = 0;
  quorate = false;
  /** Why this partition is or is not quorate. */
  reason = 'votes were not counted yet';
  ring: RingId;
  members: readonly NodeId[] = [];
  /** True until all expected votes have been present at the same time. Until then there is no quorum. */
  waitingForAll = false;
  /** The number below which allow_downscale does not reduce the expected votes. */
  barrier = 0;
  /** The highest number of expected votes so far. It is saved on disk. */
  trackedBarrier: number;
  /** The lowest and the highest node id in the ring at the time when this node was last quorate. */
  lowest: NodeId | undefined;
  highest: NodeId | undefined;
  /** Whether a partition is quorate whenever its quorum device declares it the winner (master_wins). */
  masterWins = false;
  lastManStanding: boolean;
  rules: Rules;
  /**
   * True from the start of a new ring until all its members have reported their votes. No decision is made meanwhile.
   */
  private synchronising = false;
  /** Whether the window of last_man_standing has ended during this synchronisation. */
  private shrinkDue = false;
  /** The members of the last ring in which a decision was made, and the members of all rings since then. */
  private previousMembers: readonly NodeId[] = [];

  constructor(
    nodeId: NodeId,
    private readonly fixed: FixedRules,
    rules: Rules,
    trackedBarrier: number,
  ) {
    this.nodes = new NodeTable(nodeId);
    this.ring = { representative: nodeId, sequence: 0 };
    this.lastManStanding = fixed.lastManStanding;
    this.trackedBarrier = trackedBarrier;
    this.rules = rules;
    this.adopt(rules);
    if (rules.waitForAll) this.setWaiting(true);
    this.count();
  }

  /** Returns a copy, on which changes can be tried out. */
  copy(): Votes {
    const copy = Object.create(Votes.prototype) as Votes;
    return Object.assign(copy, this, { nodes: this.nodes.copy() });
  }

  get self(): VotingNode {
    return this.nodes.self;
  }

  /** Applies changed rules. They take effect when the next report arrives from any node, including this node. */
  configure(rules: Rules): void {
    const followed = this.rules.waitForAll;
    this.rules = rules;
    this.adopt(rules);
    if (!rules.waitForAll) this.setWaiting(false);
    // wait_for_all has just been turned on, so start to wait. Otherwise a node without quorum that now needs only one
    // vote would become quorate on its own. corosync does not make this check.
    else if (!followed && !this.quorate) this.setWaiting(true);
  }

  private adopt(rules: Rules): void {
    this.self.votes = rules.votes;
    // The tracked number of expected votes replaces the configured number, even if the tracked number is lower.
    this.self.expectedVotes =
      (this.fixed.trackExpectedVotes ? this.trackedBarrier : 0) || rules.expectedVotes;
    this.nodes.device.votes = rules.device?.votes ?? 0;
    this.barrier = this.self.expectedVotes;
  }

  /** Begins a new ring (votequorum_sync_init). Returns true if the caller must start the last_man_standing window. */
  install(view: View): boolean {
    // If the previous ring ended before all its members had reported, no decision was made in it. The members of the
    // ring before it then still count as previous members.
    const undecided = this.synchronising ? this.previousMembers : [];
    this.previousMembers = [...new Set([...undecided, ...this.members])];
    this.synchronising = true;
    if (view.members.length > 1) this.self.flags &= ~NodeFlag.first;
    let left = false;
    for (const nodeId of this.members) {
      if (view.members.includes(nodeId)) continue;
      left = true;
      const node = this.nodes.get(nodeId);
      if (node) node.state = NodeState.dead;
    }
    // The other members will report again whether they are quorate.
    for (const node of this.nodes) if (node !== this.self) node.flags &= ~NodeFlag.quorate;
    this.members = view.members;
    this.ring = view.ring;
    return this.lastManStanding && this.mayShrink(left);
  }

  private mayShrink(left: boolean): boolean {
    const present = this.members.length;
    if (present >= this.quorum && left) return true;
    // As in corosync, this checks for the lowest node whichever tie-breaker is configured. That is harmless, because a
    // partition without quorum does not reduce the expected votes.
    return present <= this.quorum && this.rules.tieBreaker !== 'none' && this.nodes.isMember(this.lowest);
  }

  /** Reduces the expected votes, because the window of last_man_standing has ended. */
  shrink(): void {
    this.shrinkDue = this.synchronising;
    if (this.synchronising || !this.lastManStanding || !this.quorate) return;
    this.recalculate({ decrease: true, byMembers: true });
  }

  /** Decides whether the new ring is quorate. Call this when all its members have reported. */
  settle(): void {
    this.synchronising = false;
    // The wait could not end during synchronisation. If the ring had broken up then, this node might have been left
    // with only nodes that are still waiting.
    if ([...this.nodes].some((node) => this.hasSeenAll(node))) this.setWaiting(false);
    this.count();
    if (this.shrinkDue) this.shrink();
  }

  private count(): void {
    this.recalculate({ decrease: false, byMembers: false });
  }

  /** Records a member's report about itself. Returns false if the table of nodes is full. */
  takeReport(from: NodeId, report: NodeReport): boolean {
    const node = this.nodes.enter(from);
    if (!node) return false;
    const { votes, expectedVotes, flags, state } = node;
    const leaving = (report.flags & NodeFlag.leaving) !== 0;
    // Keep this node's own flags, because they may have changed since it sent the report.
    if (node !== this.self) node.flags = report.flags;
    node.votes = report.votes;
    node.state = leaving ? NodeState.leaving : NodeState.member;
    const leads = (report.flags & NodeFlag.quorate) !== 0;
    const follow = leads && !this.quorate && node !== this.self;
    if (follow) this.self.expectedVotes = report.expectedVotes;
    node.expectedVotes =
      leads || this.fixed.trackExpectedVotes ? report.expectedVotes : this.self.expectedVotes;
    if (node.votes > 1) this.lastManStanding = false;
    if (
      node === this.self ||
      (report.flags & NodeFlag.first) !== 0 ||
      votes !== node.votes ||
      expectedVotes !== node.expectedVotes ||
      flags !== node.flags ||
      state !== node.state
    ) {
      this.recalculate({ decrease: leaving || follow, byMembers: leaving });
    }
    if (!this.synchronising && this.hasSeenAll(node)) this.setWaiting(false);
    return true;
  }

  /**
   * Returns whether the given node is quorate and no longer waits for all nodes. If so, this node need not wait either.
   */
  private hasSeenAll({ nodeId, state, flags }: VotingNode): boolean {
    const wanted = NodeFlag.quorate | NodeFlag.waitingForAll;
    return nodeId !== this.self.nodeId && state === NodeState.member && (flags & wanted) === NodeFlag.quorate;
  }

  /** Records the votes of the quorum device from a member's report. */
  takeDeviceVotes(from: NodeId, votes: number): void {
    const sender = this.nodes.get(from);
    const follow = !this.quorate && sender !== undefined && (sender.flags & NodeFlag.quorate) !== 0;
    const { device } = this.nodes;
    const before = device.votes;
    device.votes = follow ? votes : Math.max(before, votes);
    if (device.votes !== before) this.count();
  }

  /** Sets the expected votes at an administrator's request. The value 0 changes only {@link barrier}. */
  setExpected(votes: number): void {
    this.expect(votes);
    this.barrier = votes;
    if (this.fixed.trackExpectedVotes) {
      this.self.expectedVotes = Math.max(this.self.expectedVotes, this.trackedBarrier);
    }
    this.recalculate({ decrease: true, byMembers: false });
  }

  setVotes(nodeId: NodeId, votes: number): void {
    const voter = this.nodes.voter(nodeId);
    if (!voter) return;
    voter.votes = votes;
    this.recalculate({ decrease: true, byMembers: false });
  }

  cancelWaitForAll(): void {
    this.setWaiting(false);
    this.count();
  }

  /** Whether the cluster would keep its quorum with these expected votes. */
  maySetExpected(votes: number): boolean {
    const { totalVotes, voters } = this.tally();
    const quorum = this.quorumOf(votes, totalVotes, voters);
    return votes >= totalVotes && !(this.quorate && quorum > totalVotes);
  }

  /** Whether the present votes would still be enough for quorum after this change. */
  maySetVotes(voter: { votes: number }, votes: number): boolean {
    const before = voter.votes;
    voter.votes = votes;
    const { totalVotes, highestExpected, voters } = this.tally();
    const present = this.present();
    voter.votes = before;
    // A device's votes count as expected as soon as they are known, even while the device does not cast them
    // (recalculate_quorum).
    const quorum = this.quorumOf(Math.max(highestExpected, present.totalVotes), totalVotes, voters);
    return quorum >= Math.floor(totalVotes / 2) && quorum <= totalVotes;
  }

  /**
   * Counts the votes that are present. The device's votes are included if `node` reports that the device casts them.
   */
  tally(node = this.self): Tally {
    const casts = (node.flags & NodeFlag.deviceCastsVote) !== 0;
    return tally(this.nodes, casts ? this.nodes.device.votes : undefined);
  }

  /** Counts the votes that are present, including the device's votes even if the device does not cast them. */
  private present(): Tally {
    return tally(this.nodes, this.nodes.device.votes || undefined);
  }

  private recalculate(change: Change): void {
    const present = this.present();
    if (present.totalVotes > this.self.expectedVotes) this.self.expectedVotes = present.totalVotes;
    if (this.fixed.trackExpectedVotes) {
      this.trackedBarrier = Math.max(this.trackedBarrier, this.self.expectedVotes);
    }
    const { totalVotes, highestExpected, voters } = this.tally();
    const here = change.byMembers ? present.voters : 0;
    const lowered = this.fixed.allowDownscale && change.decrease ? Math.max(this.barrier, here) : here;
    const quorum = this.quorumOf(here > 0 ? lowered : highestExpected, totalVotes, voters);
    const fixed = this.rules.twoNode && voters <= 2;
    this.quorum = change.decrease || fixed ? quorum : Math.max(this.quorum, quorum);
    this.expect(here);
    // Decide only after synchronisation. corosync decides after every report, so its nodes may announce different
    // results, depending on the order of the reports.
    if (!this.synchronising) this.decide(totalVotes);
  }

  private quorumOf(expectedVotes: number, totalVotes: number, voters: number): number {
    // With two_node, either node can continue on its own. Fencing decides which of them survives.
    return this.rules.twoNode && voters <= 2 ? 1 : majority(expectedVotes, totalVotes);
  }

  private expect(votes: number): void {
    if (votes === 0) return;
    for (const node of this.nodes.members) node.expectedVotes = votes;
  }

  /** Decides whether this partition is quorate (are_we_quorate in votequorum.c). */
  private decide(totalVotes: number): void {
    const expected = this.self.expectedVotes;
    if (this.rules.waitForAll && this.waitingForAll && totalVotes !== expected) {
      this.reason = `waiting for all: ${totalVotes} of ${expected} votes were seen`;
      return;
    }
    this.quorate = totalVotes >= this.quorum;
    this.reason = `${totalVotes} of ${expected} votes, quorum is ${this.quorum}`;
    if (this.quorate) this.markExtremes();
    else if (this.breaksTie(totalVotes)) {
      this.quorate = true;
      this.reason = `half of ${expected} votes, with the tie-breaker (${describe(this.rules.tieBreaker)})`;
    } else if (this.masterWins && hasWinningDevice(this.nodes)) {
      this.quorate = true;
      this.reason = 'the quorum device says that this side wins';
    }
    if (this.quorate) this.self.flags |= NodeFlag.quorate;
    else this.self.flags &= ~NodeFlag.quorate;
    if (this.rules.waitForAll) this.setWaiting(!this.quorate);
  }

  private breaksTie(totalVotes: number): boolean {
    if (totalVotes !== Math.floor(this.self.expectedVotes / 2)) return false;
    // The tie-breaker must not apply if enough nodes have left to be quorate on their own.
    if (this.previousMembers.length - this.members.length >= this.quorum) return false;
    return hasTieBreaker(this.rules.tieBreaker, this.nodes, this, this.members, this.previousMembers);
  }

  private markExtremes(): void {
    const { members } = this.nodes;
    this.lowest = members[0]?.nodeId ?? this.lowest;
    this.highest = members.at(-1)?.nodeId ?? this.highest;
  }

  private setWaiting(waiting: boolean): void {
    this.waitingForAll = waiting;
    if (waiting) this.self.flags |= NodeFlag.waitingForAll;
    else this.self.flags &= ~NodeFlag.waitingForAll;
  }
}

function describe(breaker: TieBreaker): string {
  return typeof breaker === 'string' ? breaker : `first of ${breaker.join(' ')}`;
}
