import {
  list,
  struct,
  u32,
  value,
  type Database,
  type LinkStatus,
  type NodeEvent,
  type NodeId,
} from '@coterie/sdk';
import type { Totem } from '@coterie/totem';
import { MirroredKeys } from './mirrored-keys.js';
import type { NodeState } from './observations.js';

/** Older nodes and corosync have not joined this group, and ignore it. */
const GROUP = 'coterie-delays';
const Report = struct({ count: u32, paths: list(struct({ node: u32, milliseconds: u32 }), 'count') });
/** More than a ring has members. */
const MOST = 1024;

/** Milliseconds from which a round trip is reported. */
const NOTABLE = 25;
/** Looks between two reports of the same nodes. */
const REPEAT = 10;
/** After so many looks without a new one, a report has expired. */
const EXPIRY = 3 * REPEAT;

interface SlowPath {
  readonly node: NodeId;
  readonly milliseconds: number;
}

/**
 * The members tell each other their long round trips, because one node cannot tell a slow member from a slow path. Each shows
 * all of them in its database: `runtime.ring.slow.2` is `3:201` if node 2 needs 201 ms to node 3. A fast ring sends nothing.
 */
export class SlowPaths {
  private readonly reports = new Map<NodeId, { readonly paths: readonly SlowPath[]; age: number }>();
  private readonly keys: MirroredKeys;
  /** The nodes in this node's last report. */
  private said = '';
  /** Looks since that report. */
  private silent = 0;
  /** The progress of the ring at the last look. */
  private progress = 0;

  constructor(
    database: Database,
    private readonly totem: Pick<Totem, 'join' | 'multicast' | 'members' | 'progress'>,
    private readonly cluster: Pick<NodeState, 'open' | 'synchronising'>,
  ) {
    this.keys = new MirroredKeys(database);
    totem.join(GROUP, (from, bytes, offset, length) => {
      const report = Report.decode(bytes, offset, length);
      if (!report.ok || report.value.paths.length > MOST) return;
      if (report.value.paths.length === 0) this.reports.delete(from);
      else this.reports.set(from, { paths: report.value.paths, age: 0 });
      this.show();
    });
  }

  follow(event: NodeEvent): void {
    if (event.kind === 'links') return this.look(event.links);
    if (event.kind !== 'transitional' && event.kind !== 'regular') return;
    // A new member does not know the reports.
    if (event.joined.length > 0) this.silent = REPEAT;
    for (const node of event.left) this.reports.delete(node);
    this.show();
  }

  /** Once a second. */
  private look(links: readonly LinkStatus[]): void {
    const { totem, cluster } = this;
    for (const [node, report] of this.reports) if (++report.age > EXPIRY) this.reports.delete(node);
    this.show();
    this.silent++;
    // Reports must not pile up in a stalled ring.
    const moved = totem.progress !== this.progress;
    this.progress = totem.progress;
    if (!cluster.open || cluster.synchronising || !moved) return;
    const paths = slowPaths(links).filter(({ node }) => totem.members.includes(node));
    const nodes = paths.map(({ node }) => node).join();
    if (nodes === this.said && (paths.length === 0 || this.silent < REPEAT)) return;
    const bytes = new Uint8Array(Report.size({ paths }));
    Report.encode({ paths }, new DataView(bytes.buffer), 0);
    if (!totem.multicast(GROUP, bytes)) return;
    this.said = nodes;
    this.silent = 0;
  }

  private show(): void {
    const keys = [...this.reports].map(([from, { paths }]) => {
      const text = paths.map(({ node, milliseconds }) => `${node}:${milliseconds}`).join(' ');
      return [`runtime.ring.slow.${from}`, value.string(text)] as const;
    });
    this.keys.show(new Map(keys));
  }
}

/** The nodes to which even the fastest link has a long round trip. */
function slowPaths(links: readonly LinkStatus[]): SlowPath[] {
  const fastest = new Map<NodeId, number>();
  for (const { nodeId, up, minLatency = 0 } of links.flatMap(({ peers = [] }) => peers))
    if (up) fastest.set(nodeId, Math.min(minLatency, fastest.get(nodeId) ?? Infinity));
  return [...fastest]
    .filter(([, latency]) => latency >= NOTABLE)
    .map(([node, latency]) => ({ node, milliseconds: Math.round(latency) }))
    .sort((a, b) => a.node - b.node);
}
