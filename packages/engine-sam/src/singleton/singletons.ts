import {
  CsError,
  type Clock,
  type Cluster,
  type Infer,
  type Locks,
  type NodeId,
  type Outbox,
  type Processes,
  type Timers,
  type ViewChange,
} from '@coterie/sdk';
import { Lease, timeoutsOf } from '../lease.js';
import { Probation } from './probation.js';
import { Announcement, Ended, Heartbeat, Move, RingMessage, Role } from './ring-messages.js';
import { Roster } from './roster.js';
import { Singleton, type Candidate } from './singleton.js';
import { TAKEOVER_DELAY_MS, leaseDuration } from './timing.js';

export interface SingletonsPorts {
  readonly cluster: Cluster;
  readonly outbox: Outbox;
  readonly timers: Timers;
  readonly clock: Clock;
  readonly processes: Processes;
  readonly locks: Locks | undefined;
  /** Whether the configuration names a quorum provider. */
  readonly hasProvider: boolean;
}

/** A move of a singleton to another node, for which a client of this node is waiting. */
interface PendingMove {
  readonly to: NodeId;
  readonly done: (result: CsError) => void;
}

/** Manages this node's singletons and the lease that they share, and exchanges messages about them with other nodes. */
export class Singletons {
  private readonly local = new Map<string, Singleton>();
  readonly roster = new Roster();
  private readonly moves = new Map<string, PendingMove>();
  private readonly lease: Lease;
  private readonly probation: Probation;
  /** The singletons that have ended on this node, and that a standby node is about to start. */
  private readonly handovers = new Set<string>();
  /** For each singleton that was removed on this node, the callbacks that wait for the other nodes to give it up. */
  private readonly removals = new Map<string, (() => void)[]>();
  private onHandedOver: (() => void) | undefined;
  private serial = 0;
  /** The time at which this node sent its latest heartbeat, or undefined once that heartbeat has been delivered. */
  private sentAt: number | undefined;
  /** The token last visited this node at this time or later. */
  private visitedAt = -Infinity;

  constructor(private readonly ports: SingletonsPorts) {
    const { timers, clock, cluster } = ports;
    const duration = (): number => leaseDuration(timeoutsOf(cluster), clock.now() - this.visitedAt);
    this.lease = new Lease(timers, clock, duration, (expired) => this.renewed(expired));
    this.probation = new Probation(cluster, timers, () => this.local.forEach((each) => each.reconsider()));
  }

  /** Returns the reason why this node cannot run singletons, or undefined if it can. */
  problem(): string | undefined {
    const { locks, processes, cluster, hasProvider } = this.ports;
    if (!hasProvider && (cluster.nodes?.length ?? 0) > 1)
      return 'a nodelist of several nodes then needs a quorum provider: add a section "quorum" with "provider: corosync_votequorum"';
    return locks === undefined
      ? 'no plugin provides Locks: install @coterie/engine-locks'
      : processes.keeperProblem?.();
  }

  add(program: Candidate): Singleton {
    const { name } = program;
    const { locks, timers, outbox } = this.ports;
    const { lease, roster, probation } = this;
    const singleton = new Singleton(program, {
      locks: locks!,
      timers,
      lease,
      roster,
      probation,
      announce: (role) => outbox.send(RingMessage.announcement, Announcement, { name, role }),
      confirmEnd: () => {
        outbox.send(RingMessage.ended, Ended, { name, ring: this.ring });
        if (roster.standbys(name).length > 0) this.handovers.add(name);
      },
    });
    this.local.set(name, singleton);
    this.checkRemoval(name);
    lease.start();
    return singleton;
  }

  remove({ program: { name } }: Singleton): void {
    this.local.delete(name);
    this.handovers.delete(name);
    if (this.local.size === 0) this.lease.stop();
  }

  /** Resolves when no node holds or requests the lock of a removed singleton, or when it is added again. */
  whenAbandoned(name: string): Promise<void> {
    return new Promise((resolve) => {
      this.removals.set(name, [...(this.removals.get(name) ?? []), resolve]);
      this.checkRemoval(name);
    });
  }

  /**
   * Moves a singleton to the standby node `target`, or to the next standby if `target` is 0. Calls `done` with OK when
   * the singleton is running on that node.
   */
  move(name: string, target: NodeId, done: (result: CsError) => void): void {
    const [from] = this.roster.holders(name);
    const standbys = this.roster.standbys(name);
    if (!this.ports.cluster.quorate) return done(CsError.NO_RESOURCES);
    if (from === undefined) return done(CsError.NOT_EXIST);
    if (this.moves.has(name)) return done(CsError.EXIST);
    if (target === from) return done(CsError.OK);
    const to = target === 0 ? (standbys.find((node) => node > from) ?? standbys[0]) : target;
    if (to === undefined || !standbys.includes(to)) return done(CsError.BAD_OPERATION);
    this.moves.set(name, { to, done });
    this.ports.outbox.send(RingMessage.move, Move, { name, to });
  }

  /**
   * Waits briefly until other nodes have started the singletons that ended here. If this node left earlier, the change
   * of the ring would invalidate its confirmations that they have ended.
   */
  async handedOver(): Promise<void> {
    if (this.handovers.size === 0) return;
    await new Promise<void>((resolve) => {
      this.onHandedOver = resolve;
      this.ports.timers.timer(resolve).start(TAKEOVER_DELAY_MS);
    });
  }

  /** Moves all singletons from this node to other nodes. Returns undefined if this node holds none of their locks. */
  onQuarantine(): Promise<void> | undefined {
    this.probation.begin();
    const endings = [...this.local.values()].flatMap((singleton) => singleton.requeue() ?? []);
    return endings.length > 0 ? Promise.all(endings).then(() => this.handedOver()) : undefined;
  }

  onView({ left }: ViewChange): void {
    this.roster.ringChanged(left);
    this.handovers.clear();
    this.visitedAt = this.ports.clock.now();
    for (const [name, { to }] of this.moves)
      if (left.includes(to)) this.finishMove(name, CsError.FAILED_OPERATION);
  }

  onSynchronised(): void {
    for (const name of this.removals.keys()) this.checkRemoval(name);
    this.sentAt = undefined;
    for (const [name, { role }] of this.local)
      this.ports.outbox.send(RingMessage.announcement, Announcement, { name, role });
  }

  onQuorum(quorate: boolean): void {
    this.probation.quorumChanged();
    if (!quorate) for (const name of this.moves.keys()) this.finishMove(name, CsError.FAILED_OPERATION);
  }

  onAnnouncement({ name, role }: Infer<typeof Announcement>, from: NodeId): void {
    const before = this.roster.roleOf(name, from);
    this.roster.announced(name, from, role);
    this.checkRemoval(name);
    this.local.get(name)?.program.changed();
    if (role === Role.running && this.handovers.delete(name) && this.handovers.size === 0)
      this.onHandedOver?.();
    const isTarget = from === this.moves.get(name)?.to;
    if (isTarget && role === Role.running) this.finishMove(name, CsError.OK);
    else if (isTarget ? role < before : before < Role.holding && role >= Role.holding)
      this.finishMove(name, CsError.FAILED_OPERATION);
  }

  onEnded({ name, ring }: Infer<typeof Ended>, from: NodeId): void {
    if (ring === this.ring) this.roster.ended(name, from);
  }

  /** Handles a move. Locks are granted in FIFO order, so every node except the target goes to the end of the queue. */
  onMove({ name, to }: Infer<typeof Move>): void {
    if (to !== this.ports.cluster.nodeId && this.roster.roleOf(name, to) === Role.standby)
      void this.local.get(name)?.requeue();
  }

  onHeartbeat({ serial }: Infer<typeof Heartbeat>, from: NodeId): void {
    if (from !== this.ports.cluster.nodeId || serial !== this.serial || this.sentAt === undefined) return;
    this.visitedAt = Math.max(this.visitedAt, this.sentAt);
    this.sentAt = undefined;
  }

  private get ring(): number {
    return this.ports.cluster.view.ring.sequence >>> 0;
  }

  private checkRemoval(name: string): void {
    const { roster, removals, local } = this;
    if (!local.has(name) && roster.holders(name).length + roster.standbys(name).length > 0) return;
    for (const resolve of removals.get(name) ?? []) resolve();
    removals.delete(name);
  }

  private finishMove(name: string, result: CsError): void {
    this.moves.get(name)?.done(result);
    this.moves.delete(name);
  }

  private renewed(expired: boolean): void {
    for (const singleton of this.local.values()) {
      if (expired) singleton.lose('its lease has expired, because the daemon was paused');
      else singleton.program.supervision.extendLease();
    }
    if (this.sentAt !== undefined) return;
    this.sentAt = this.ports.clock.now();
    this.serial = (this.serial + 1) >>> 0;
    this.ports.outbox.send(RingMessage.heartbeat, Heartbeat, { serial: this.serial });
  }
}
