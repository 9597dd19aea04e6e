import type { NodeId, RingId, Timer } from '@coterie/contract';
import { encodeNotice, Notice, NOTICE_SIZE } from '../../wire/notice.js';
import { encodeTimedNotice, TIMED_NOTICE_SIZE, type DiskNotice } from '../../wire/timed-notice.js';
import { nodeSet, union, without, type NodeSet } from '../node-set.js';
import { RING_SEQUENCE_STEP } from '../ring-sequences.js';
import { broadcastLeave, ownJoin, sendJoin, type Sending } from '../send-join.js';
import type { FailureContext } from './context.js';
import { areMajority, isUnlisted } from './nodelists.js';

// Normally, a node does not believe another ring's claim that a third node has failed, and waits for that node's own
// join. While a disk notice lasts, the receiver believes any join that declares its sender failed, unless the sender is
// in the receiver's own ring.
//
// A node sends no deferral if its process has just resumed from a pause, because the other nodes may have continued
// without it. A receiver acts on a deferral only if it started after the sender's ring was formed, and if its own ring
// has enough votes for quorum. It then resigns, and begins a membership round with the sender. It does not evict a
// silent node until the last deferral has expired.

/** The shortest timeout of a write. A busy disk may take this long, however short the token timeout is. */
const MIN_DISK_TIMEOUT_MS = 1000;
/** The time after which a disk counts as hung instead of busy. A write has two fsyncs, which take seconds during a backup. */
const HUNG_MS = 8000;
/** The interval of the first checks, so that a sound disk delays no restarted node. */
const QUICK_CHECK_INTERVAL_MS = 10;
/** The interval of later checks and notices, and the time that programs get to notice the loss of quorum before the LEAVE. */
const CHECK_INTERVAL_MS = 250;
/** The lifetime of a disk notice, which tolerates the loss of several. */
const NOTICE_LIFETIME_MS = 8 * CHECK_INTERVAL_MS;

/**
 * Decides who waits for this node's disk, since it commits to no ring whose sequence is not stored. A restarted node
 * waits outside the running ring, until the disk answers or counts as hung. But a majority without a ring must not wait.
 * For that, this node resigns, leaves, and stays silent until the write completes. Unlike in a withdrawal it forms no
 * singleton ring, which would need the disk too.
 *
 * Some quorum settings, such as `two_node` without `wait_for_all`, make the waiting node quorate on a ring of its own.
 * A quorate node therefore sends deferrals while it waits for its disk, and they make the restarted node resign.
 */
export class DiskWait {
  /** The sequence that the disk has to store, or 0 if this node is not waiting, and when the wait began. */
  private wanted = 0;
  private since = 0;
  private overdue = false;
  /** The ring that a member has ended with a join which this node had to ignore. */
  private ended: RingId | undefined;
  private saidGoodbye = false;
  /** The highest ring sequence of a restarted node, and the deadline for the members' reservations of it. */
  private expected = 0;
  private repliesDueAt = -Infinity;
  /** When the last deferral that this node has received expires. */
  private deferredUntil = -Infinity;
  private readonly timer: Timer;
  /** Lets the restarted node repeat its join when the members have replied, so that it does not wait for `merge`. */
  private readonly retry: Timer;

  constructor(
    private readonly r: FailureContext<
      | 'absence'
      | 'excluded'
      | 'sequences'
      | 'lease'
      | 'fail'
      | 'firstSequence'
      | 'oldRing'
      | 'joins'
      | Sending
    >,
  ) {
    this.timer = r.createTimer(() => r.transitions.resume(() => this.check()));
    this.retry = r.createTimer(() => r.transitions.resume(() => this.repeatJoin()));
  }

  /** Returns whether this sequence is on the disk. If not, this node begins to wait for it. */
  holds(sequence: number): boolean {
    const { ringIds, clock } = this.r.ports;
    if (ringIds.prepare(sequence)) return true;
    if (this.wanted === 0) {
      this.wanted = sequence;
      this.since = clock.now();
      this.timer.start(QUICK_CHECK_INTERVAL_MS);
    }
    return false;
  }

  get holdsNext(): boolean {
    return this.holds(this.r.sequences.highest + RING_SEQUENCE_STEP);
  }

  /** Returns whether a node with this ring sequence has to wait outside the running ring, for the disk of any member. */
  defers(from: NodeId, sequence: number): boolean {
    const { state, membership, sequences, peers, ports, upcalls } = this.r;
    const { members } = membership;
    if (state !== 'operational' || members.includes(from) || !sequences.isJump(sequence)) return false;
    this.r.excluded.restarted(from);
    this.expect(sequence);
    if (!this.holds(sequence + RING_SEQUENCE_STEP)) return true;
    // A ring without quorum admits the node at once: it has no work to stall, and the node may bring it quorum.
    if (members.length === 1 || upcalls.quorum?.()?.possible(members) === false) return false;
    const now = ports.clock.now();
    return now < this.repliesDueAt || members.some((id) => now < (peers.reservesUntil.get(id) ?? -Infinity));
  }

  reservationReceived(from: NodeId, { sequence, milliseconds }: DiskNotice): void {
    const { me, ring, firstSequence, membership, peers, ports, settings } = this.r;
    if (from === me) return;
    if (membership.members.includes(from)) {
      peers.reservesUntil.record(from, ports.clock.now() + Math.min(milliseconds, NOTICE_LIFETIME_MS));
      this.expect(sequence);
    } else if (sequence >= firstSequence && sequence <= ring.sequence && milliseconds === 0)
      this.retry.start(settings.join);
  }

  /** Resigns if this node has started since the sender's ring was formed, and has a ring that could be quorate too. */
  deferralReceived(from: NodeId, { sequence, milliseconds }: DiskNotice): void {
    const { r } = this;
    const { members } = r.membership;
    if (sequence >= r.firstSequence || members.includes(from) || isUnlisted(r.settings, from)) return;
    if (r.upcalls.quorum?.()?.possible(members) !== true) return;
    if (this.deferredFor <= 0)
      r.ports.log.warn(
        `this node has no quorum while it waits for the disk of node ${from}, which has quorum`,
      );
    this.deferredUntil = r.ports.clock.now() + Math.min(milliseconds, NOTICE_LIFETIME_MS);
    r.lease.resign(members);
    // Only a new ring restores quorum. This round ends with the sender, or without it once its deferrals have stopped.
    if (r.state !== 'operational') return;
    r.membership.proc = union(r.membership.proc, [from]);
    r.transitions.gather('foreignRing');
  }

  /** The milliseconds for which this node must not evict a silent node, because it would regain quorum without it. */
  get deferredFor(): number {
    return this.deferredUntil - this.r.ports.clock.now();
  }

  /** Begins to store the sequence of a restarted node, and tells the members, which may not hear that node yet. */
  private expect(sequence: number): void {
    if (!this.r.sequences.isJump(sequence, this.expected)) return;
    this.expected = sequence;
    this.repliesDueAt = this.r.ports.clock.now() + this.r.settings.join / 2;
    this.sendReservation();
  }

  /** Tells the members for how long the restarted node has to wait for this disk. */
  private sendReservation(): void {
    const { r, expected } = this;
    if (r.state !== 'operational' || r.membership.members.length === 1 || !r.sequences.isJump(expected))
      return;
    const milliseconds = this.holds(expected + RING_SEQUENCE_STEP) ? 0 : Math.max(0, this.untilHung);
    this.send(Notice.reservation, { sequence: expected, milliseconds });
  }

  private sendDeferral(): void {
    const { state, lease, upcalls, oldRing, joins, ports, settings } = this.r;
    // After a pause, this node may not have noticed yet that the others have continued without it.
    const wasPaused = ports.clock.now() - joins.pausedAt < settings.token + settings.consensus;
    if (wasPaused || (state === 'operational' && lease.tokenIsOverdue)) return;
    if (upcalls.isQuorate?.() !== true) return;
    this.send(Notice.deferral, { sequence: oldRing.sequence, milliseconds: NOTICE_LIFETIME_MS });
  }

  private send(notice: Notice, fields: DiskNotice): void {
    const { r } = this;
    r.arena.reserve(TIMED_NOTICE_SIZE);
    r.broadcast(encodeTimedNotice(notice, r.me, fields, r.arena.slab.view, r.arena.offset));
  }

  private repeatJoin(): void {
    const { r } = this;
    // With other members, the join would end their ring.
    if (r.state === 'operational' && r.membership.members.length === 1) sendJoin(r, ownJoin(r));
  }

  /** The milliseconds until the disk counts as hung. A commit of an engine may have been waiting for longer. */
  private get untilHung(): number {
    const { ports, upcalls } = this.r;
    return HUNG_MS - Math.max(ports.clock.now() - this.since, upcalls.commitAge?.() ?? 0);
  }

  /** Called when a member has begun a membership round, and waits for this node. */
  ringEnded(): void {
    this.ended = this.r.ring;
  }

  /** The nodes whose disks are overdue, this one included. */
  get hung(): NodeSet {
    const { me, peers, ports } = this.r;
    const now = ports.clock.now();
    const others = [...peers.diskNoticeAt].filter(([id, at]) => id !== me && now - at < NOTICE_LIFETIME_MS);
    return nodeSet([...others.map(([id]) => id), ...(this.overdue ? [me] : [])]);
  }

  private check(): void {
    const { r } = this;
    if (r.ports.ringIds.prepare(this.wanted)) return this.answered();
    const waited = r.ports.clock.now() - this.since;
    if (waited < CHECK_INTERVAL_MS) return this.timer.start(QUICK_CHECK_INTERVAL_MS);
    this.timer.start(CHECK_INTERVAL_MS);
    this.sendReservation();
    this.sendDeferral();
    if (waited < Math.max(MIN_DISK_TIMEOUT_MS, r.settings.token / 2)) return;
    if (!this.overdue)
      r.ports.log.error(`the disk has not stored the next ring id for ${Math.round(waited)} ms`);
    this.overdue = true;
    r.arena.reserve(NOTICE_SIZE);
    r.broadcast(encodeNotice(Notice.disk, r.me, r.arena.slab.view, r.arena.offset));
    if (r.absence.awaitsDisk) this.sayGoodbye();
    else if (this.blocksRound && (this.untilHung <= 0 || this.isDispensable)) this.leave();
  }

  private get blocksRound(): boolean {
    const { state, ring } = this.r;
    return (state === 'gather' || state === 'commit' || this.ended === ring) && !this.holdsNext;
  }

  /** Whether the other nodes of the round have a majority with sound disks. */
  private get isDispensable(): boolean {
    const { proc, failed } = this.r.membership;
    return areMajority(this.r, without(proc, [...failed, ...this.hung]));
  }

  private leave(): void {
    const { r } = this;
    r.ports.log.error('this node leaves the ring until its disk answers, so that the others can go on');
    r.absence.awaitsDisk = true;
    this.saidGoodbye = false;
    r.transitions.gather('withdrawal');
    r.lease.relinquish();
    // A write error stops the node, as it does in the commit state.
    r.ports.ringIds.reserve(this.wanted, (error) => {
      if (error !== undefined) r.transitions.resume(() => r.fail(error));
    });
  }

  private sayGoodbye(): void {
    if (this.saidGoodbye) return;
    this.saidGoodbye = true;
    // Members that have committed to the next ring ignore a LEAVE with a lower sequence.
    broadcastLeave(this.r, this.r.sequences.highest + RING_SEQUENCE_STEP);
  }

  private answered(): void {
    const { r, overdue } = this;
    const { awaitsDisk } = r.absence;
    const waited = Math.round(r.ports.clock.now() - this.since);
    this.wanted = 0;
    r.absence.awaitsDisk = this.overdue = false;
    this.ended = undefined;
    if (overdue) r.ports.log.info(`the disk has answered after ${waited} ms`);
    this.sendReservation();
    if (awaitsDisk) {
      r.membership.reset([r.me]);
      r.transitions.gather('withdrawal');
    } else if (r.state === 'commit') this.holds(r.ring.sequence);
  }
}
