import {
  struct,
  u32,
  value,
  type Database,
  type LinkStatus,
  type NodeEvent,
  type NodeId,
} from '@coterie/contract';
import type { BrokenConnection, Totem } from '@coterie/totem';
import { MemberReports } from './member-reports.js';
import type { KeyEntries } from './mirrored-keys.js';
import type { NodeState } from './observations.js';

const Connection = struct({ from: u32, to: u32 });

/**
 * The members tell each other which connections between nodes are broken. Each shows all of them in its database:
 * `runtime.ring.unheard.2` lists the nodes that node 2 does not hear. While nothing is broken, nobody says anything.
 */
export class BrokenConnections {
  private readonly reports: MemberReports<BrokenConnection>;
  /** Members that no link reached at the last look. */
  private lost: readonly NodeId[] = [];

  constructor(
    database: Database,
    private readonly totem: Pick<Totem, 'join' | 'multicast' | 'members' | 'progress' | 'brokenConnections'>,
    private readonly cluster: NodeState,
  ) {
    this.reports = new MemberReports(database, totem, cluster, 'coterie-links', Connection, () =>
      this.keys(),
    );
  }

  follow(event: NodeEvent): void {
    if (event.kind === 'links') return this.look(event.links);
    if (event.kind !== 'transitional' && event.kind !== 'regular') return;
    // Who comes anew may have changed its report.
    this.reports.ringChanged(event.joined, [...event.left, ...event.joined]);
  }

  /** Once a second. */
  private look(links: readonly LinkStatus[]): void {
    const { reports } = this;
    const { nodeId } = this.cluster;
    const mayReport = reports.look();
    const found = this.find(links);
    if (!mayReport || found.length + reports.latest.size === 0) return;
    const isNew = JSON.stringify(found) !== JSON.stringify(reports.latest.get(nodeId)?.items ?? []);
    const concerned = found.length > 0 || this.all().some(({ from }) => from === nodeId);
    if (isNew || (concerned && reports.due)) reports.send(found);
  }

  /** What this node has noticed, in a fixed order. */
  private find(links: readonly LinkStatus[]): BrokenConnection[] {
    const before = this.lost;
    this.lost = unreached(links).filter((node) => this.totem.members.includes(node));
    // A link that has just come needs a moment.
    const lost = this.lost.filter((node) => before.includes(node));
    const found = [
      ...this.totem.brokenConnections(),
      ...lost.map((from) => ({ from, to: this.cluster.nodeId })),
    ];
    return distinct(found);
  }

  private all(): readonly BrokenConnection[] {
    return distinct([...this.reports.latest.values()].flatMap(({ items }) => items));
  }

  private keys(): KeyEntries {
    const unheard = new Map<NodeId, NodeId[]>();
    for (const { from, to } of this.all()) unheard.set(to, [...(unheard.get(to) ?? []), from]);
    return [...unheard].map(([to, from]) => [`runtime.ring.unheard.${to}`, value.string(from.join(' '))]);
  }
}

/** The nodes that the transport reaches over none of its links. */
function unreached(links: readonly LinkStatus[]): NodeId[] {
  if (links.every(({ peers = [] }) => peers.every(({ up }) => up))) return [];
  const peers = links.flatMap((link) => link.peers ?? []);
  const reached = new Set(peers.filter(({ up }) => up).map(({ nodeId }) => nodeId));
  return [...new Set(peers.map(({ nodeId }) => nodeId))].filter((node) => !reached.has(node));
}

/** Each connection once, in ascending order. */
function distinct(connections: readonly BrokenConnection[]): BrokenConnection[] {
  const sorted = [...connections].sort((a, b) => a.to - b.to || a.from - b.from);
  return sorted.filter(
    ({ from, to }, i) => i === 0 || from !== sorted[i - 1]!.from || to !== sorted[i - 1]!.to,
  );
}
