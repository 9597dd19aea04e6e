import { MirroredKeys } from '@coterie/observe';
import { value, type Database, type Logger, type NodeEvent, type RingStall } from '@coterie/contract';
import type { Obstacle, Totem, TotemSettings } from '@coterie/totem';
import type { ClusterState } from '../engines/cluster-state.js';
import { describeStall, type Wait } from './stall-text.js';
import type { Synchronisation } from './synchronise.js';

export interface ProgressPorts {
  readonly totem: Pick<Totem, 'progress' | 'obstacle' | 'withdraw' | 'delivered' | 'ring' | 'state'>;
  readonly synchronisation: Pick<Synchronisation, 'awaited'>;
  readonly state: Pick<ClusterState, 'nodeId' | 'synchronising' | 'stall'>;
  readonly database: Database;
  readonly log: Logger;
  emit(event: NodeEvent): void;
  settings(): Pick<TotemSettings, 'token' | 'consensus' | 'hold' | 'quarantine'>;
}

/**
 * Reports a ring that has made no progress for a token timeout, whatever the cause, and withdraws this node if it is
 * the cause. Times are sums of intervals, so that a pause of this process counts against nobody.
 */
export class ProgressWatch {
  private running = false;
  private readonly keys: MirroredKeys;
  private readonly absence: MirroredKeys;
  private seen = { progress: 0, delivered: 0, ring: 0 };
  /** The milliseconds without progress, and how many of them this node has been the cause on this ring. */
  private quiet = 0;
  private atFault = 0;
  /** The text of the last warning about the present stall, and {@link quiet} at that time. */
  private warned: { readonly reason: string; readonly at: number } | undefined;

  constructor(private readonly ports: ProgressPorts) {
    this.keys = new MirroredKeys(ports.database);
    this.absence = new MirroredKeys(ports.database);
  }

  start(): void {
    this.running = true;
  }

  stop(): void {
    this.running = false;
  }

  /** Called when a withdrawal has ended. */
  returned(): void {
    this.absence.show(new Map());
  }

  /** Called when a synchronisation has ended, which counts as progress. */
  synchronised(): void {
    if (this.quiet === 0) return;
    if (this.warned !== undefined)
      this.ports.log.info(`the ring makes progress again after ${Math.round(this.quiet)} ms`);
    this.quiet = this.atFault = 0;
    this.warned = this.ports.state.stall = undefined;
    this.keys.show(new Map());
  }

  /** @param interval milliseconds since the ring's last sample, without the pause that may have delayed this one */
  sampled(interval: number): void {
    if (!this.running) return;
    const { totem, state, settings } = this.ports;
    const before = this.seen;
    const now = { progress: totem.progress, delivered: totem.delivered, ring: totem.ring.sequence };
    this.seen = now;
    const sameRing = now.ring === before.ring;
    // The token still rotates while the members wait for each other, so only their messages count as progress then.
    const moved =
      state.synchronising && totem.state === 'operational'
        ? sameRing && now.delivered !== before.delivered
        : now.progress !== before.progress;
    if (moved) return this.synchronised();
    const { token, consensus, hold } = settings();
    const wait = this.wait();
    this.quiet += interval;
    this.atFault = wait.self && sameRing ? this.atFault + interval : 0;
    // The representative of an idle ring holds the token.
    if (this.quiet >= Math.min(token, Math.max(token / 2, 2 * hold))) this.report(wait, token);
    // A dead node would stall the others for the same time.
    if (this.atFault > token + consensus) this.withdraw(wait);
  }

  private wait(): Wait {
    const { totem, synchronisation, state } = this.ports;
    const obstacle: Obstacle | undefined = totem.obstacle();
    const awaited = obstacle === undefined ? synchronisation.awaited : undefined;
    if (awaited === undefined) return obstacle ?? { cause: 'token', nodes: [], self: false };
    const { nodes, engine, foreign } = awaited;
    // corosync's services end their waits themselves, such as that for a quorum device.
    const self = foreign && nodes.length === 1 && nodes[0] === state.nodeId;
    return { cause: 'synchronisation', nodes, self, engine };
  }

  private report(wait: Wait, token: number): void {
    const { state, log } = this.ports;
    const reason = describeStall(wait);
    const overdue = this.quiet >= token;
    this.keys.show(
      new Map([
        ['runtime.ring.stall.cause', value.string(wait.cause)],
        ['runtime.ring.stall.nodes', value.string(wait.nodes.join(' '))],
        ['runtime.ring.stall.reason', value.string(reason)],
        ['runtime.ring.stall.overdue', value.u8(overdue ? 1 : 0)],
      ]),
    );
    if (!overdue) return;
    const stall: RingStall = { cause: wait.cause, nodes: wait.nodes, milliseconds: this.quiet, reason };
    state.stall = stall;
    const { warned } = this;
    // At the start of a membership round, no node can be blamed yet.
    if (wait.nodes.length === 0 && this.quiet < 2 * token) return;
    if (warned !== undefined && (warned.reason === reason || this.quiet < 2 * warned.at)) return;
    this.warned = { reason, at: this.quiet };
    log.warn(`the ring has made no progress for ${Math.round(this.quiet)} ms: ${reason}`);
  }

  private withdraw(wait: Wait): void {
    const { totem, emit, log, settings } = this.ports;
    const reason = describeStall(wait);
    this.atFault = 0;
    const absence = totem.withdraw();
    if (absence === 0) return;
    emit({
      kind: 'asked',
      code: 'withdrawal',
      stall: wait.cause,
      why: `this node stalls the ring: ${reason}`,
    });
    const time = settings().quarantine ? 'a while' : `${Math.round(absence / 1000)} s`;
    log.error(`this node leaves the ring for ${time}, so that the others can go on: ${reason}`);
    this.absence.show(new Map([['runtime.ring.withdrawn', value.string(reason)]]));
  }
}
