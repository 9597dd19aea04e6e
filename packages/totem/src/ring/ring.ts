import { CoterieError } from '@coterie/contract';
import type { GatherRequest, NodeId, PacketBatch, SlabPool } from '@coterie/contract';
import '../errors.js';
import type { TotemUpcalls } from '../evs.js';
import type { GroupLayer } from '../packets/group-layer.js';
import type { TotemSettings } from '../settings.js';
import type { RingTimer, TotemPorts } from '../totem.js';
import { isDirectAck } from '../wire/direct-ack.js';
import { checkHeader, headerNodeId, PacketType } from '../wire/header.js';
import { decodeHoldCancel } from '../wire/hold-cancel.js';
import { Notice, noticeOf } from '../wire/notice.js';
import { decodePing } from '../wire/ping.js';
import { decodeTimedNotice } from '../wire/timed-notice.js';
import { enterCommit } from './commit.js';
import { RingContext } from './context.js';
import { broadcastJoin, consensusTimedOut, enterGather, processOwnJoin, scheduleJoin } from './gather.js';
import { brokenInvariant } from './invariants.js';
import { receiveCommitToken, receiveJoin } from './membership.js';
import { announceRing, endContradiction, receiveMcast, receiveMergeDetect } from './messages.js';
import { enterOperational } from './operational.js';
import { PauseDetector } from './failure/pause.js';
import { broadcastLeave } from './send-join.js';
import { enterRecovery } from './recovery.js';
import { ignoresTokens, receiveToken } from './token.js';
import { cancelHold, endHold, mayBeHeld, releaseHeldToken, resendToken } from './token-hold.js';

/** The maximum number of LEAVEs that are deferred until this node has forwarded the token. */
const MAX_DEFERRED = 16;
const TIMED_NOTICES: readonly number[] = [Notice.renewal, Notice.grant, Notice.reservation, Notice.deferral];

/** The single-ring protocol: what each packet and each timer does in each state (corosync: totemsrp.c). */
export class Ring {
  readonly context: RingContext;
  private readonly pause: PauseDetector;
  private deferred: { readonly bytes: DataView; readonly sender: NodeId }[] = [];
  /** The nesting depth of external calls. Their packets are sent when the outermost one ends. */
  private depth = 0;
  private handlingToken = false;

  constructor(
    settings: TotemSettings,
    ports: TotemPorts,
    upcalls: TotemUpcalls,
    groups: GroupLayer,
    pool: SlabPool,
  ) {
    const timed = (timer: RingTimer, action: (r: RingContext) => void) =>
      ports.timers.timer(() => {
        ports.observer?.expired?.(this.context.state, timer);
        this.run(action);
      });
    const r = new RingContext(
      settings,
      ports,
      upcalls,
      groups,
      {
        gather: (reason) => enterGather(r, reason),
        commit: (token) => enterCommit(r, token),
        recovery: (token) => enterRecovery(r, token),
        operational: (recovery) => enterOperational(r, recovery),
        resume: (step) => this.run(step),
      },
      pool,
      {
        tokenLoss: timed('tokenLoss', tokenLost),
        tokenRetransmit: timed('tokenRetransmit', (ring) => {
          if (ring.resend.slow) ring.token.resent++;
          resendToken(ring);
        }),
        hold: timed('hold', endHold),
        merge: timed('merge', announceRing),
        join: timed('join', (ring) => {
          if (ring.state === 'gather') scheduleJoin(ring, false);
        }),
        joinDelay: timed('joinDelay', (ring) => {
          if (ring.state === 'gather') broadcastJoin(ring);
        }),
        consensus: timed('consensus', (ring) => {
          if (ring.state === 'gather') consensusTimedOut(ring);
        }),
      },
    );
    this.context = r;
    this.pause = new PauseDetector(r);
  }

  start(): void {
    this.run((r) => {
      this.pause.start();
      r.transitions.gather('interfaceChanged');
    });
  }

  receive(batch: PacketBatch): void {
    const r = this.context;
    this.depth++;
    for (let i = 0; i < batch.count && !r.left; i++) {
      this.packet(batch, batch.offsets[i]!, batch.lengths[i]!, batch.senders?.[i] ?? 0);
    }
    this.finish();
  }

  private packet(batch: PacketBatch, offset: number, length: number, sender: NodeId): void {
    const r = this.context;
    const { slab } = batch;
    const { view } = slab;
    const type = checkHeader(view, offset, length);
    if (typeof type === 'string') return r.counters.drop(type);
    if (type === PacketType.holdCancel && this.notice(view, offset, length, sender)) return;
    const { awaitsDisk, withdrawn } = r.absence;
    if (awaitsDisk || (withdrawn && headerNodeId(view, offset) !== r.me)) return r.counters.drop('withdrawn');
    r.ports.observer?.received?.(r.state, type);
    if (type === PacketType.mcast) return receiveMcast(r, slab, offset, length, sender);
    if (type === PacketType.mergeDetect && isDirectAck(view, offset, length))
      return r.acks.receive(view, offset, length);
    if (this.handlingToken) return this.defer(type, view, offset, length, sender);
    switch (type) {
      case PacketType.orfToken:
        if (ignoresTokens(r)) return;
        if (r.lease.tokenIsOverdue) return tokenLost(r);
        this.handlingToken = true;
        receiveToken(r, view, offset, length);
        this.handlingToken = false;
        this.receiveDeferred();
        return endContradiction(r);
      case PacketType.join:
        return receiveJoin(r, view, offset, length, sender);
      case PacketType.commitToken:
        return receiveCommitToken(r, view, offset, length);
      case PacketType.mergeDetect:
        return receiveMergeDetect(r, view, offset, length);
      case PacketType.holdCancel:
        return this.holdCancel(view, offset, length);
    }
  }

  /** Handles a hold cancel that is a notice, and returns whether it is one. */
  private notice(view: DataView, offset: number, length: number, sender: NodeId): boolean {
    const r = this.context;
    const from = sender || headerNodeId(view, offset);
    const notice = noticeOf(view, offset, length);
    if (notice === Notice.disk) r.peers.diskNoticeAt.record(from, r.ports.clock.now());
    else if (notice === Notice.keepalive) r.keepalive.received(from);
    else if (notice === Notice.ping || notice === Notice.pong) {
      const ping = decodePing(view, offset, length);
      if (ping === undefined) r.counters.drop('ping_malformed');
      else r.quarantine.received(notice, from, ping);
    } else if (TIMED_NOTICES.includes(notice)) {
      const fields = decodeTimedNotice(view, offset, length);
      if (fields === undefined) r.counters.drop('notice_malformed');
      else if ('askedAt' in fields) {
        if (notice === Notice.renewal) r.lease.renewalReceived(from, fields);
        else r.lease.renewals.grantReceived(from, fields);
      } else if (notice === Notice.deferral) r.disk.deferralReceived(from, fields);
      else r.disk.reservationReceived(from, fields);
    } else return false;
    return true;
  }

  /**
   * Defers a LEAVE that arrives while a token is handled. Packets of other types are dropped, because their senders
   * repeat them.
   */
  private defer(type: PacketType, view: DataView, offset: number, length: number, sender: NodeId): void {
    if (type !== PacketType.join || headerNodeId(view, offset) !== 0 || this.deferred.length >= MAX_DEFERRED)
      return;
    const copy = new Uint8Array(length);
    copy.set(new Uint8Array(view.buffer, view.byteOffset + offset, length));
    this.deferred.push({ bytes: new DataView(copy.buffer), sender });
  }

  private receiveDeferred(): void {
    if (this.deferred.length === 0) return;
    const waiting = this.deferred;
    this.deferred = [];
    for (const { bytes, sender } of waiting) receiveJoin(this.context, bytes, 0, bytes.byteLength, sender);
  }

  private holdCancel(view: DataView, offset: number, length: number): void {
    const r = this.context;
    const packet = r.scratch.holdCancel;
    const reason = decodeHoldCancel(view, offset, length, packet);
    if (reason !== undefined) return r.counters.drop(reason);
    r.counters.token_hold_cancel_rx++;
    const { representative, ringSequence } = packet;
    if (representative === r.ring.representative && ringSequence === r.ring.sequence) releaseHeldToken(r);
  }

  /** Called when the layer above has queued a message. */
  messageQueued(): void {
    this.context.token.requested = true;
    if (mayBeHeld(this.context)) this.run(cancelHold);
  }

  reportStored(service: number, position: number): boolean {
    if (!this.context.extended) return false;
    this.run((r) => r.acks.broadcastStored(service, position));
    return true;
  }

  leave(): void {
    this.run((r) => {
      if (r.left) return;
      broadcastLeave(r);
      r.ports.transport.prepareGoodbye?.(undefined);
      this.stop();
    });
  }

  withdraw(): number {
    let absence = 0;
    this.run((r) => (absence = r.withdrawal.begin()));
    return absence;
  }

  abstain(): readonly NodeId[] {
    let needed: readonly NodeId[] = [];
    this.run((r) => (needed = r.quarantine.abstain()));
    return needed;
  }

  gather(reason: GatherRequest): void {
    this.run((r) => r.transitions.gather(reason));
  }

  private stop(): void {
    const r = this.context;
    r.left = true;
    r.lease.end();
    r.stopTimers();
  }

  private run(action: (r: RingContext) => void): void {
    if (this.context.left) return;
    this.depth++;
    action(this.context);
    this.finish();
  }

  /** Ends an external call: this node processes its own join, and sends all packets in one batch. */
  private finish(): void {
    const r = this.context;
    if (this.depth === 1 && !this.handlingToken) {
      while (r.joins.ownDue && !r.left) processOwnJoin(r);
      if (!r.left) this.checkInvariants();
      if (r.left) this.stop();
      else r.acks.flush();
      r.ports.transport.flush();
    }
    this.depth--;
  }

  /** Stops the ring if an invariant is violated: close to the cause, and before messages are lost. */
  private checkInvariants(): void {
    const r = this.context;
    const broken = brokenInvariant(r);
    if (broken === undefined) return;
    r.fail(new CoterieError('COTERIE_E_RING_STATE', `invariant violated in the ${r.state} state: ${broken}`));
  }
}

/** Handles the token loss timeout (totemsrp timer_function_orf_token_timeout). */
function tokenLost(r: RingContext): void {
  switch (r.state) {
    case 'operational':
      r.counters.operational_token_lost++;
      return r.transitions.gather('tokenLost');
    case 'gather':
      r.counters.gather_token_lost++;
      consensusTimedOut(r);
      return r.transitions.gather('tokenLostInGather');
    case 'commit':
      r.counters.commit_token_lost++;
      return r.transitions.gather('tokenLostInCommit');
    case 'recovery':
      r.counters.recovery_token_lost++;
      return r.transitions.gather('tokenLostInRecovery');
  }
}
