import { SlabPool, type NodeId, type RingId, type TokenTrail } from '@coterie/contract';
import type { Deliver, TotemUpcalls } from './evs.js';
import { ProcessGroups } from './groups/process-groups.js';
import { SAMPLES_PER_TOKEN } from './ring/failure/pause.js';
import { Ring } from './ring/ring.js';
import type { TotemSettings } from './settings.js';
import type { BrokenConnection, Obstacle, Totem, TotemPorts } from './totem.js';
import { MCAST_SIZE } from './wire/mcast.js';

/** The size of the slabs in which packets are built. */
const SLAB_SIZE = 256 * 1024;
/**
 * Enough for a full send queue and two windows of the largest frames. With fewer, each burst allocates, which causes
 * major GCs.
 */
const FREE_SLABS = 64;

/** Creates the ring with its process-group layer on top. */
export function createTotem(settings: TotemSettings, ports: TotemPorts, upcalls: TotemUpcalls): Totem {
  return new ComposedTotem(settings, ports, upcalls);
}

class ComposedTotem extends Ring implements Totem {
  private readonly groups: ProcessGroups;

  constructor(settings: TotemSettings, ports: TotemPorts, upcalls: TotemUpcalls) {
    // A packet needs room for its own header and, in recovery, for that of the encapsulating packet. totemsrp also
    // subtracts two headers from netmtu.
    const netMtu = settings.netmtu - 2 * MCAST_SIZE;
    const pool = new SlabPool(SLAB_SIZE, FREE_SLABS);
    const groups = new ProcessGroups(settings.nodeId, netMtu, pool);
    super(settings, ports, upcalls, groups, pool);
    this.groups = groups;
    groups.onDrop = (reason) => this.context.counters.drop(reason);
  }

  join(group: string, deliver: Deliver, complete?: boolean): void {
    this.groups.join(group, deliver, complete);
  }

  multicast(group: string, header: Uint8Array, tail?: Uint8Array, safe = false): boolean {
    const queued = this.groups.multicast(group, header, tail, safe);
    if (queued) this.messageQueued();
    return queued;
  }

  requestToken(): void {
    this.messageQueued();
  }

  get deliversSafe(): boolean {
    return this.context.deliversSafe;
  }

  get delivered(): number {
    const { order, recovery } = this.context;
    return (recovery?.old ?? order).highDelivered;
  }

  room(bytes: number): boolean {
    return this.groups.room(bytes);
  }

  contributed(): void {
    this.groups.contributed();
  }

  synchronised(extended = false): void {
    const { context } = this;
    context.extended = extended && context.state === 'operational';
    this.groups.synchronised();
    this.messageQueued();
  }

  acknowledge(sender: NodeId): void {
    this.context.acks.acknowledge(sender);
  }

  refuse(node: NodeId, milliseconds: number): void {
    const { peers, ports } = this.context;
    peers.refusedUntil.record(node, ports.clock.now() + milliseconds);
  }

  reconfigure(settings: TotemSettings): void {
    this.context.failureTimeout.reconfigure(settings);
  }

  get failureTimeouts(): Totem['failureTimeouts'] {
    const { tokenLossTimeout, settings } = this.context;
    return { token: tokenLossTimeout, consensus: settings.consensus };
  }

  get formerTimeouts(): number {
    const { failureTimeout, settings, ports } = this.context;
    const { configured, formerLeaseEnd, longestLease, isOutdated } = failureTimeout;
    const isDue = isOutdated && configured.token + configured.consensus < settings.token + settings.consensus;
    // The pause detector's next sample asks for the new ring.
    const upcoming = isDue ? settings.token / SAMPLES_PER_TOKEN + longestLease : 0;
    return Math.max(upcoming, formerLeaseEnd - ports.clock.now());
  }

  get lease(): number {
    return this.context.lease.remaining;
  }

  get state(): Totem['state'] {
    return this.context.state;
  }

  get ring(): RingId {
    return this.context.ring;
  }

  get members(): readonly NodeId[] {
    return this.context.membership.members;
  }

  get reachable(): readonly NodeId[] {
    return this.context.membership.proc;
  }

  counters(): ReadonlyMap<string, number> {
    const { counters, token, ports } = this.context;
    const { dropped, ...numbers } = counters;
    const all = new Map<string, number>();
    for (const [name, count] of Object.entries(numbers))
      if (typeof count === 'number') all.set(`srp.${name}`, count);
    for (const [reason, count] of dropped) all.set(`srp.rx_dropped.${reason}`, count);
    const sinceToken = token.lastAt < 0 ? 0 : ports.clock.now() - token.lastAt;
    all.set('srp.mtt_rx_token', Math.round(token.meanRotation));
    all.set('srp.time_since_token_last_received', Math.round(sinceToken));
    const { length, capacity } = this.groups.sendQueue;
    all.set('pg.msg_reserved', length);
    all.set('pg.msg_queue_avail', capacity - length);
    return all;
  }

  get progress(): number {
    return this.context.progress.count;
  }

  get slowTime(): number {
    return this.context.progress.slowTime;
  }

  get losses(): [NodeId, number][] {
    return this.context.quarantine.losses;
  }

  obstacle(): Obstacle | undefined {
    return this.context.progress.obstacle();
  }

  tokenTrail(): TokenTrail {
    const { token, ports } = this.context;
    const { sentTo, lastAt, resent } = token;
    return { sentTo, resent, age: lastAt < 0 ? -1 : ports.clock.now() - lastAt };
  }

  brokenConnections(): readonly BrokenConnection[] {
    const { me, oneWayLinks, excluded, ports, settings } = this.context;
    const now = ports.clock.now();
    return [
      ...oneWayLinks.unreachable(now, settings.token).map((from) => ({ from, to: me })),
      ...excluded.present(now, settings.token).flatMap(([from, to]) => (to === me ? [] : [{ from, to }])),
    ];
  }

  hungDisks(): readonly NodeId[] {
    return this.context.disk.hung;
  }

  dump(): Record<string, unknown> {
    const { me, state, ring, oldRing, membership, order, token, recovery } = this.context;
    return {
      nodeId: me,
      state,
      ring,
      oldRing,
      members: membership.members,
      proc: membership.proc,
      failed: membership.failed,
      failedFor: Object.fromEntries(membership.failedFor),
      consensus: [...membership.consensus.keys()],
      aru: order.aru,
      highSeqReceived: order.highSeqReceived,
      highDelivered: order.highDelivered,
      released: order.queue.released,
      tokenHeld: token.held,
      queued: {
        normal: this.groups.normal.length,
        trans: this.groups.trans.length,
        recovery: recovery?.unsent.length ?? 0,
      },
    };
  }
}
