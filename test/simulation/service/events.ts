import type { NodeId } from '@coterie/sdk';
import type { SimulatedCluster, TraceEvent } from '@coterie/testkit';
import { NAME } from './depot.js';

/** The steps of a change of the ring, in their order. `firstSync` and `firstAck` are the first on a node's new ring. */
export const RING_EVENTS = [
  'gather',
  'commit',
  'recovery',
  'transitional',
  'regular',
  'synchronised',
  'firstSync',
  'firstAck',
] as const;
/** `send`: a message is about to leave its node. `timer` and `action`: the handler runs. */
export const WORK_EVENTS = ['send', 'sync', 'ack', 'timer', 'action'] as const;
export type ProtocolEvent = (typeof RING_EVENTS)[number] | (typeof WORK_EVENTS)[number];

/** Lets a fault strike at the very moment of a step of the protocols. */
export class ProtocolEvents {
  private awaited: { readonly event: ProtocolEvent; readonly strike: (node: NodeId) => void } | undefined;
  private readonly commits = new Map<NodeId, number>();
  /** The nodes whose present ring has not had its first such event. */
  private readonly fresh = { sync: new Set<NodeId>(), ack: new Set<NodeId>() };

  constructor(private readonly cluster: SimulatedCluster) {
    cluster.trace.attach({ observe: (event) => this.traced(event), finish: () => undefined });
  }

  /** Lets time pass until the event. False: it has not come. */
  async strikeAt(event: ProtocolEvent, timeoutMs: number, strike: (node: NodeId) => void): Promise<boolean> {
    this.pollDisks();
    this.awaited = { event, strike };
    const struck = await this.cluster.runUntil(
      () => (this.pollDisks(), this.awaited === undefined),
      timeoutMs,
    );
    this.awaited = undefined;
    return struck;
  }

  happened(event: ProtocolEvent, node: NodeId): void {
    if (event === 'sync' && this.fresh.sync.delete(node)) this.happened('firstSync', node);
    if (event === 'ack' && this.fresh.ack.delete(node)) this.happened('firstAck', node);
    const { awaited } = this;
    if (awaited?.event !== event) return;
    this.awaited = undefined;
    awaited.strike(node);
  }

  private traced(event: TraceEvent): void {
    const { kind, node } = event;
    if (kind === 'regular') for (const nodes of Object.values(this.fresh)) nodes.add(node);
    if (kind === 'originate') this.happened('send', node);
    else if (kind === 'state' && event.state !== 'operational')
      this.happened(event.state as ProtocolEvent, node);
    else if (kind === 'transitional' || kind === 'regular' || kind === 'synchronised')
      this.happened(kind, node);
  }

  private pollDisks(): void {
    for (const node of this.cluster.ids) {
      const { commits } = this.cluster.disk(node).store(NAME);
      if (commits === (this.commits.get(node) ?? 0)) continue;
      this.commits.set(node, commits);
      this.happened('sync', node);
    }
  }
}
