import {
  struct,
  u32,
  value,
  type Database,
  type Infer,
  type LinkStatus,
  type NodeEvent,
  type NodeId,
} from '@coterie/contract';
import type { Totem } from '@coterie/totem';
import { MemberReports } from './member-reports.js';
import type { KeyEntries } from './mirrored-keys.js';
import type { NodeState } from './observations.js';

const Path = struct({ node: u32, milliseconds: u32 });
type SlowPath = Infer<typeof Path>;

/** Milliseconds from which a round trip is reported. */
const NOTABLE = 25;

/**
 * The members tell each other their long round trips, because one node cannot tell a slow member from a slow path. Each
 * shows all of them in its database: `runtime.ring.slow.2` is `3:201` if node 2 needs 201 ms to node 3. A fast ring
 * sends nothing.
 */
export class SlowPaths {
  private readonly reports: MemberReports<SlowPath>;

  constructor(
    database: Database,
    private readonly totem: Pick<Totem, 'join' | 'multicast' | 'members' | 'progress'>,
    cluster: Pick<NodeState, 'open' | 'synchronising'>,
  ) {
    this.reports = new MemberReports(database, totem, cluster, 'coterie-delays', Path, () => this.keys());
  }

  follow(event: NodeEvent): void {
    if (event.kind === 'links') return this.look(event.links);
    if (event.kind !== 'transitional' && event.kind !== 'regular') return;
    this.reports.ringChanged(event.joined, event.left);
  }

  /** Once a second. */
  private look(links: readonly LinkStatus[]): void {
    const { totem, reports } = this;
    if (!reports.look()) return;
    const paths = slowPaths(links).filter(({ node }) => totem.members.includes(node));
    reports.update(paths, paths.map(({ node }) => node).join());
  }

  private keys(): KeyEntries {
    return [...this.reports.latest].map(([from, { items }]) => {
      const text = items.map(({ node, milliseconds }) => `${node}:${milliseconds}`).join(' ');
      return [`runtime.ring.slow.${from}`, value.string(text)];
    });
  }
}

/** The nodes to which even the fastest link has a long round trip. */
function slowPaths(links: readonly LinkStatus[]): SlowPath[] {
  if (links.every(({ peers = [] }) => peers.every(({ minLatency = 0 }) => minLatency < NOTABLE))) return [];
  const fastest = new Map<NodeId, number>();
  for (const { nodeId, up, minLatency = 0 } of links.flatMap(({ peers = [] }) => peers))
    if (up) fastest.set(nodeId, Math.min(minLatency, fastest.get(nodeId) ?? Infinity));
  return [...fastest]
    .filter(([, latency]) => latency >= NOTABLE)
    .map(([node, latency]) => ({ node, milliseconds: Math.round(latency) }))
    .sort((a, b) => a.node - b.node);
}
