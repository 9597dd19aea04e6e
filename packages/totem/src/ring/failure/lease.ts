import type { NodeId, QuorumForecast, RingId, Timer } from '@coterie/contract';
import type { Join } from '../../wire/join.js';
import type { LeaseNotice } from '../../wire/timed-notice.js';
import { isSubset, nodeSet, union, without, type NodeSet } from '../node-set.js';
import type { FailureContext } from './context.js';
import { Renewals, type RenewalContext } from './renewals.js';
import { Restarts } from './restarts.js';
import { Silence, type SilenceContext } from './silence.js';

/**
 * The number of checks by which a lease ends early: one to detect its end, one to form a ring, and one for the loss of
 * quorum to reach programs.
 */
const MARGIN_CHECKS = 3;
/** The minimum number of checks per token timeout, so that the margin is a small part of it. */
const CHECKS_PER_TOKEN = 30;

/** Evicted members, and the time at which the last of their leases ends. */
interface Leases {
  readonly nodes: NodeSet;
  readonly until: number;
}

const NO_LEASES: Leases = { nodes: [], until: -Infinity };

/**
 * Makes a node that is cut off lose quorum before the others continue without it. Each visit of the token is a lease on
 * membership for the token and consensus timeouts. The others evict no member before its lease has ended. Without the
 * token, a node counts only those that grant it {@link Renewals}, and they form no quorate ring without it for as long.
 * Shortly before it has too few for quorum, it evicts the rest itself, however many attempts to form a ring it has begun
 * since. Beside nodes that ignore renewals, it has to judge by their {@link Silence}.
 *
 * Without a quorum provider there is nothing to lose, and none of this applies.
 */
export class Lease {
  readonly silence: Silence;
  readonly renewals: Renewals;
  readonly restarts: Restarts;
  private readonly timer: Timer;
  /** The ring whose token arrived last. */
  private ring: RingId | undefined;
  /** The members of the rings whose token has arrived in recovery. They hold leases even if this node installs no such ring. */
  private recovering: NodeSet = [];
  /** The sequence of the last ring that this node had installed, or was recovering on, when it began to gather. */
  private lostSequence = 0;
  /** A lower bound for each member's last token visit. All times are milliseconds of the monotonic clock. */
  private confirmedAt = -Infinity;
  /** Like {@link confirmedAt}, but only for installed rings. A ring in recovery may have a later state than this node. */
  private installedAt = -Infinity;
  /** The time after which the token of that ring counts as lost. */
  private tokenDueAt = Infinity;
  /** The time until which silence is no evidence of failure, because this node has not received for long enough. */
  private listensUntil = 0;
  private checkedAt = 0;
  /** The time before which this node forms no ring. */
  private heldUntil = -Infinity;
  /** Members that were evicted in order to resign. Their leases outlast this node's next ring. */
  private early = NO_LEASES;
  /** Members that this node has declared failed in this round only because another member did. */
  private adoptedLeases = NO_LEASES;
  /** For each node that has sent a join or a renewal, the time by which it has resigned if this node continues without it. */
  private readonly resignations = new Map<NodeId, number>();
  /** Whether the last check found that the next ring cannot be quorate. */
  private isQuorumImpossible = false;
  private resigned = false;
  /** Members whose packets came from a later ring than this node's, with the id of that ring. */
  private readonly movedOn = new Map<NodeId, string>();
  /** The rings that members have proposed without this node. */
  private readonly proposals = new Map<NodeId, NodeSet>();
  /** The quorum provider's last answer. It is cached, because the nodes seldom change between two checks. */
  private answer: { readonly nodes: string; readonly possible: boolean } | undefined;

  constructor(
    private readonly r: SilenceContext &
      RenewalContext &
      FailureContext<'token' | 'tokenLossTimeout' | 'absence' | 'joins'>,
  ) {
    this.silence = new Silence(r);
    this.renewals = new Renewals(r);
    this.restarts = new Restarts(r);
    this.timer = r.createTimer(() => r.transitions.resume(() => this.check()));
  }

  /** Called when the token arrives, which proves that all members have had it since its previous visit at `lastAt`. */
  renew(lastAt: number, now: number): void {
    if (this.ring === this.r.ring) this.confirmedAt = lastAt;
    else this.ring = this.r.ring;
    if (this.r.state === 'operational') this.installedAt = this.confirmedAt;
    else this.recovering = union(this.recovering, this.r.membership.newMembers);
    this.tokenDueAt = now + this.r.tokenLossTimeout;
  }

  /**
   * Whether the token counts as lost, although its timer has not fired. A process that was paused may read a stale token
   * before its timers run. If it took that token, it would wait for the next one beyond the end of its lease.
   */
  get tokenIsOverdue(): boolean {
    return this.ring === this.r.ring && this.r.ports.clock.now() > this.tokenDueAt && this.applies;
  }

  /** The milliseconds for which the members of the installed ring cannot continue without this node. */
  get remaining(): number {
    const { membership, ports } = this.r;
    if (membership.members.length <= 1) return Infinity;
    return Math.max(0, this.installedAt + this.duration - ports.clock.now());
  }

  /** Returns the milliseconds until this node may evict these nodes. With 0 or less, it may do so now. */
  protects(nodes: NodeSet): number {
    const { membership, token, ports } = this.r;
    const holders = union(membership.members, this.recovering);
    if (this.quorum === undefined || !nodes.some((id) => holders.includes(id))) return 0;
    const { longestLease, formerLeaseEnd } = this.r.failureTimeout;
    return Math.max(token.lastAt + longestLease, formerLeaseEnd) - ports.clock.now();
  }

  /**
   * Returns whether another member's failed list cannot evict this member yet. A member that has exchanged joins with
   * this node, and has declared no node failed, keeps its quorum until this node has been silent for the consensus
   * timeout. Just after the timeouts were shortened, all members are protected: the other member may be new, and
   * unaware of the longer lease.
   */
  isExtended(id: NodeId): boolean {
    const { membership, peers, failureTimeout, ports } = this.r;
    if (!this.timer.running || !membership.members.includes(id) || peers.failed.get(id)?.size) return false;
    const now = ports.clock.now();
    return (
      now < failureTimeout.formerLeaseEnd ||
      this.silence.hasGathered(id, now, failureTimeout.longestConsensus)
    );
  }

  /**
   * Records an eviction. A node that is quorate alone, as with a tie-breaker, could act before its join has reached the
   * evicted nodes. So it forms its ring only when it repeats the join.
   */
  evicted(nodes: NodeSet): void {
    const { alive, r } = this;
    if (this.timer.running && alive.length === 1 && this.possible(alive) && !this.possible(nodes))
      this.heldUntil = r.ports.clock.now() + r.settings.join / 2;
  }

  /** Records the nodes that this node has adopted from a member's failed list. */
  adopted(nodes: NodeSet): void {
    this.adoptedLeases = this.joined(this.adoptedLeases, {
      nodes,
      until: this.r.ports.clock.now() + this.protects(nodes),
    });
    this.keepAdoptedLeases();
  }

  /** Awaits the leases of adopted evictions, which may be early without quorum. Their author waits too, but may die. */
  private keepAdoptedLeases(): void {
    if (this.adoptedLeases.nodes.length > 0 && !this.possible(this.alive))
      this.early = this.joined(this.early, this.adoptedLeases);
  }

  /** Merges the leases that have not ended. */
  private joined(...all: readonly Leases[]): Leases {
    const now = this.r.ports.clock.now();
    return all
      .filter(({ until }) => now < until)
      .reduce((a, b) => ({ nodes: union(a.nodes, b.nodes), until: Math.max(a.until, b.until) }), NO_LEASES);
  }

  get holdsBack(): boolean {
    return this.r.ports.clock.now() < this.heldUntil || this.awaitsLeases;
  }

  /**
   * Whether the next ring could be quorate without members that may not have resigned yet: those that were evicted early,
   * and those that have sent joins or renewals.
   */
  get awaitsLeases(): boolean {
    const { nodes, until } = this.early;
    const now = this.r.ports.clock.now();
    const { alive } = this;
    const isPending = [...this.resignations].some(([id, deadline]) => now < deadline && !alive.includes(id));
    return ((now < until && !isSubset(nodes, alive)) || isPending) && this.possible(alive);
  }

  /** Called when this node has lost or discarded the token. */
  begin(): void {
    const { r } = this;
    if (!this.applies) return;
    const now = r.ports.clock.now();
    const { join, sendJoin, consensus, token } = r.settings;
    // After a failed recovery the last token is old anyway. Then only a late check shows a pause.
    const again = this.timer.running;
    const paused = (again ? now - this.checkedAt : now - r.token.lastAt - r.tokenLossTimeout) > token / 2;
    this.checkedAt = now;
    this.lostSequence = r.ring.sequence;
    this.silence.begin(now);
    const firstJoinsMs = this.renewals.areSupported ? 0 : Math.min(consensus, 2 * join + sendJoin);
    const until = paused ? this.graceAfterPause(now) : now + firstJoinsMs;
    this.listensUntil = again ? Math.max(until, this.listensUntil) : until;
    this.timer.start(this.interval);
    this.askForRenewals(now);
  }

  /** Called when a ring is installed, or this node leaves. */
  end(): void {
    this.keepAdoptedLeases();
    this.adoptedLeases = NO_LEASES;
    this.recovering = [];
    this.timer.stop();
    this.isQuorumImpossible = this.resigned = false;
    this.answer = undefined;
    this.renewals.clear();
    this.movedOn.clear();
    this.proposals.clear();
    this.restarts.members.clear();
    // The members of a new ring have new leases. Other deadlines also apply to later rings.
    const now = this.r.ports.clock.now();
    for (const [id, deadline] of this.resignations)
      if (now >= deadline || this.r.membership.members.includes(id)) this.resignations.delete(id);
  }

  /** Called when this node leaves without forming a singleton ring. It loses quorum even if it has enough votes. */
  relinquish(): void {
    this.timer.stop();
    this.resign([this.r.me]);
  }

  /** Called for a join in any state. If its sender has restarted, this node waits for the sender's grants in its place. */
  joinHeard(join: Join): void {
    const deadline = this.r.ports.clock.now() + this.r.failureTimeout.longestConsensus;
    for (const id of this.restarts.record(join)) if (this.quorum) this.resignations.set(id, deadline);
  }

  /** Call this before the lists of another node's join are merged. An evicted node cannot prolong the wait for itself. */
  joinReceived(join: Join): void {
    const { membership, ports } = this.r;
    const from = join.systemFrom;
    const now = ports.clock.now();
    const isCandidate =
      this.timer.running && membership.members.includes(from) && !membership.failed.includes(from);
    const limit = isCandidate ? Infinity : (this.resignations.get(from) ?? -Infinity);
    if (now < limit) this.resignations.set(from, Math.min(limit, now + this.timeToResign(join)));
  }

  /** Records a keepalive. Its sender hears this node in turn, and so keeps its quorum as long as after a join. */
  keepaliveReceived(from: NodeId): void {
    const { membership, failureTimeout, ports } = this.r;
    if (this.timer.running && membership.members.includes(from))
      this.resignations.set(from, ports.clock.now() + failureTimeout.longestConsensus);
  }

  /** Grants a renewal in any state, unless the next ring of this node would lack the sender. */
  renewalReceived(from: NodeId, renewal: LeaseNotice): void {
    const { absence, failureTimeout, ports } = this.r;
    if (absence.awaitsDisk || !this.alive.includes(from)) return;
    this.resignations.set(from, ports.clock.now() + failureTimeout.longestConsensus);
    this.renewals.grant(from, renewal, failureTimeout.longestConsensus);
  }

  /** Returns for how many milliseconds the sender of this join may stay quorate if it receives nothing more. */
  private timeToResign({ nodeId, systemFrom, proc, failed, unheard = [] }: Join): number {
    const { me, failureTimeout } = this.r;
    if (nodeId === 0) return 0;
    // It sends this join before it resigns, and needs up to the margin for that if its ring does not form.
    if (failed.length > 0 && !this.possible(without(nodeSet(proc), nodeSet(failed)))) return this.margin;
    // It still counts nodes that it does not hear, and gives them up at its next check.
    const heard = without(nodeSet(proc), [...failed, ...unheard]);
    if (failed.includes(me) && !this.possible(heard)) return this.margin;
    // Only the nodes whose votes it still counts have to wait. One that declares itself failed leaves by itself.
    return failed.includes(me) || failed.includes(systemFrom) ? 0 : failureTimeout.longestConsensus;
  }

  /** Called when a join has declared this node failed. Its sender is about to form a ring with `others`. */
  declaredFailed(by: NodeId, others: NodeSet): void {
    if (!this.timer.running) return;
    if (this.r.membership.members.includes(by)) this.proposals.set(by, others);
    if (!this.possible(this.alive)) this.resign(this.alive);
  }

  /**
   * Called when a node has installed another ring, and so has told its programs if that cannot be quorate. Returns whether
   * this ends the wait for resignations.
   */
  foreignRingInstalled(by: NodeId, sequence: number): boolean {
    return (
      sequence > this.lostSequence &&
      this.resignations.delete(by) &&
      !this.alive.includes(by) &&
      !this.awaitsLeases
    );
  }

  /**
   * Called for a packet of another ring. If members are quorate there, this node has missed the joins that declared it
   * failed.
   */
  foreignPacketReceived(from: NodeId, representative: NodeId, sequence: number): void {
    const { ring, membership, peers, me } = this.r;
    // A representative that cannot send commits to rings with the same sequence as that of the others, and with higher
    // ones.
    const isOld = sequence < ring.sequence && sequence <= this.lostSequence;
    if (!this.timer.running || from === me || isOld || !membership.members.includes(from)) return;
    const theirs = `${representative}.${sequence}`;
    if (this.movedOn.get(from) === theirs) return;
    this.movedOn.set(from, theirs);
    const departed = membership.members.filter((id) => this.movedOn.get(id) === theirs);
    // A member that has declared the sender failed has refused its proposal.
    const proposed = this.proposals.get(from)?.filter((id) => !peers.hasDeclared(id, from));
    const gone = union(departed, proposed ?? this.unaccounted(from));
    const left = without(this.alive, gone);
    // A member that has restarted is on a ring of its own for a moment, and comes back.
    if (this.possible(gone) && !this.possible(left)) this.resign(left);
  }

  /**
   * Returns the members that may be on the ring of `from`. Once the lease has ended, those are all that do not gather
   * with this node.
   */
  private unaccounted(from: NodeId): NodeSet {
    const { membership, me, ports } = this.r;
    // An evicted node has returned. The others are silent because they commit to the ring without it.
    if (membership.failed.includes(from) || this.renewals.areSupported) return [];
    const now = ports.clock.now();
    return this.hasEnded(now) ? this.silence.silent(without(membership.members, [me]), now) : [];
  }

  private hasEnded(now: number): boolean {
    // Nodes send no joins during recovery, so their silence is no evidence then.
    if (this.r.state === 'recovery' && !this.usesRenewals) return false;
    // A pause can use up the lease without making the token timeout late, if the token rotates slowly.
    return now >= Math.max(this.endsAt, this.listensUntil, this.graceAfterPause(this.r.joins.pausedAt));
  }

  /**
   * Returns until when this node waits for joins after its own pause. The lease is the limit if enough of it is left to
   * receive them. Otherwise it is too late to resign first, and all nodes may have been paused, so they get time to
   * resume.
   */
  private graceAfterPause(now: number): number {
    return this.endsAt - now >= this.silence.gap ? this.endsAt : now + this.r.settings.consensus;
  }

  private check(): void {
    const { r, alive, margin } = this;
    const now = r.ports.clock.now();
    if (now - this.checkedAt > r.settings.token / 2) this.listensUntil = this.graceAfterPause(now);
    this.checkedAt = now;
    this.timer.start(this.interval);
    if (!this.possible(alive)) {
      // Usually the new ring is installed before the next check, and programs get its members together with the loss of
      // quorum.
      if (this.isQuorumImpossible) this.resign(alive);
      this.isQuorumImpossible = true;
      // This node's joins now release the others from their grants.
      return this.renewals.clear();
    }
    this.isQuorumImpossible = false;
    this.askForRenewals(now);
    if (!this.hasEnded(now)) return;
    const others = without(alive, [r.me]);
    const graceMs = Math.max(r.settings.consensus - margin, r.settings.token + margin);
    const lost = this.usesRenewals
      ? this.renewals.expired(others, now + margin)
      : this.silence.unreached(others, now, graceMs);
    if (this.possible(without(alive, lost))) return;
    this.early = this.joined(this.early, { nodes: lost, until: now + this.protects(lost) });
    r.membership.declareFailed(lost, 'cutOff');
    this.isQuorumImpossible = true;
    r.transitions.gather('cutOff');
  }

  /** Asks only if a grant would outlast the token's lease, so a quick change of the ring needs no renewal. */
  private askForRenewals(now: number): void {
    const { me, settings } = this.r;
    if (this.usesRenewals && now + settings.consensus > this.endsAt)
      this.renewals.ask(without(this.alive, [me]), now);
  }

  /** A node that has resigned asks for no grants, because they would make the others wait for it. */
  private get usesRenewals(): boolean {
    return this.renewals.areSupported && !this.resigned;
  }

  private possible(nodes: NodeSet): boolean {
    const key = nodes.join();
    if (this.answer?.nodes !== key)
      this.answer = { nodes: key, possible: this.quorum?.possible(nodes) ?? true };
    return this.answer.possible;
  }

  /** Gives up quorum until the next ring is installed. */
  resign(left: NodeSet): void {
    if (this.resigned) return;
    this.resigned = true;
    this.quorum?.resign(left);
  }

  private get applies(): boolean {
    return this.quorum !== undefined && this.r.membership.members.length > 1;
  }

  private get quorum(): QuorumForecast | undefined {
    return this.r.upcalls.quorum?.();
  }

  /** The nodes that the next ring may have. */
  private get alive(): NodeSet {
    const { membership, me } = this.r;
    return union(without(membership.proc, membership.failed), [me]);
  }

  private get endsAt(): number {
    return this.confirmedAt + this.duration;
  }

  private get duration(): number {
    return this.r.tokenLossTimeout + this.r.settings.consensus - this.margin;
  }

  private get margin(): number {
    return MARGIN_CHECKS * this.interval;
  }

  /** Milliseconds between two checks. */
  private get interval(): number {
    const { join, token } = this.r.settings;
    return Math.min(join, token / CHECKS_PER_TOKEN);
  }
}
