import assert from 'node:assert/strict';
import { SlabPool, type NodeId, type QuorumForecast } from '@coterie/contract';
import { EventQueue, SimulatedProcess } from '@coterie/testkit/simulation';
import type { TotemPorts, TotemSettings, TotemUpcalls } from '@coterie/totem';
import { decodeTimedNotice, Notice, noticeOf, RingContext, type Transitions } from '@coterie/totem/internal';
import type { LeaseNotice } from '../dist/wire/timed-notice.js';
import { defaults } from './simulation.js';

/** The timeouts of a {@link LoneLease}. All times are milliseconds. */
export const TOKEN = 300;
export const CONSENSUS = 600;
export const JOIN = 20;
export const SEND_JOIN = 5;
const TIMEOUTS = { token: TOKEN, consensus: CONSENSUS, join: JOIN, sendJoin: SEND_JOIN };

/** Asserts the result of one case. A failure shows the label together with both values. */
export function expectCase(label: string, actual: unknown, expected: unknown): void {
  assert.deepEqual({ [label]: actual }, { [label]: expected });
}

/** The state of node 1 on ring 8, without the protocol: the test tells its lease what happens. Time begins at 0. */
export class LoneLease {
  readonly r: RingContext;
  readonly lease: RingContext['lease'];
  /** The calls of the quorum provider's `resign`. */
  readonly resignations: (readonly NodeId[])[] = [];
  /** The times at which the lease has begun a round. */
  readonly cutOffAt: number[] = [];
  readonly renewals: { to: NodeId; at: number }[] = [];
  readonly grants: { to: NodeId; milliseconds: number }[] = [];
  /** The nodes that answer each renewal at once. */
  granting: readonly NodeId[] = [];
  quorum: QuorumForecast | undefined;
  private readonly schedule = new EventQueue();
  private readonly process = new SimulatedProcess(this.schedule, 0);

  /** @param visits how often the token was here, all at 0 */
  constructor(
    members: readonly NodeId[] = [1, 2, 3],
    settings: Partial<TotemSettings> = {},
    visits: number = 2,
  ) {
    this.quorum = {
      possible: (nodes) => 2 * nodes.length > members.length,
      resign: (nodes) => void this.resignations.push(nodes),
    };
    const transport: Pick<TotemPorts['transport'], 'unicast'> = {
      unicast: (to, { view }, offset, length) => {
        const { askedAt, milliseconds } = decodeTimedNotice(view, offset, length) as LeaseNotice;
        if (noticeOf(view, offset, length) === Notice.grant) this.grants.push({ to, milliseconds });
        else {
          this.renewals.push({ to, at: askedAt });
          if (this.granting.includes(to))
            this.lease.renewals.grantReceived(to, { askedAt, milliseconds: CONSENSUS });
        }
        return true;
      },
    };
    const { process } = this;
    const ports = { clock: process, timers: process, transport, ringIds: { load: () => 7 } };
    const transitions: Partial<Transitions> = {
      resume: (step) => step(),
      gather: () => void this.cutOffAt.push(this.now),
    };
    const r = (this.r = new RingContext(
      { ...defaults(members.length), ...TIMEOUTS, nodeId: 1, ...settings },
      ports as unknown as TotemPorts,
      { quorum: () => this.quorum } as TotemUpcalls,
      undefined as never,
      transitions as Transitions,
      new SlabPool(4096, 4),
      {} as never,
    ));
    this.lease = r.lease;
    r.membership.proc = r.membership.members = r.membership.newMembers = members;
    while (visits-- > 0) this.visit();
  }

  get now(): number {
    return this.process.now();
  }

  /** The token arrives. */
  visit(time: number = this.now): this {
    this.at(time).lease.renew(this.r.token.lastAt, time);
    this.r.token.lastAt = time;
    return this;
  }

  /** Runs the timers up to and including this time. */
  at(time: number): this {
    this.schedule.runFor(time - this.now);
    return this;
  }

  /** Holds the timers back until this time. */
  pause(until: number): this {
    this.process.pause(until - this.now);
    return this;
  }

  /** Begins a round at this time. */
  gather(time: number = this.now): this {
    this.at(time).r.state = 'gather';
    this.lease.begin();
    return this;
  }

  fail(...nodes: NodeId[]): this {
    this.r.membership.declareFailed(nodes, 'consensusTimeout');
    return this;
  }

  /** Makes these nodes the ones that the next ring may have. */
  meet(...nodes: NodeId[]): this {
    this.r.membership.reset(nodes);
    return this;
  }

  /** Installs a ring of these nodes. */
  install(members: readonly NodeId[]): this {
    const { r } = this;
    r.state = 'operational';
    r.ring = { representative: 1, sequence: r.ring.sequence + 4 };
    r.membership.members = r.membership.newMembers = members;
    this.lease.end();
    r.membership.reset(members);
    return this;
  }
}
