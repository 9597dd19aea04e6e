import { value, type Database, type LinkStatus, type NodeEvent, type NodeId } from '@coterie/sdk';
import type { BrokenConnection, Totem } from '@coterie/totem';
import { decodeReport, encodeReport } from './connection-report.js';
import { MirroredKeys } from './mirrored-keys.js';
import type { NodeState } from './observations.js';

/** Nodes of the first release and corosync nodes have not joined this group, and ignore it. */
const GROUP = 'coterie-links';

/** Looks between two reports of the same. They also let the others hear this node, and so notice that a connection works again. */
const REPEAT = 10;
/** After so many looks without a new one, a report has no meaning any more. */
const EXPIRY = 3 * REPEAT;

interface Report {
  readonly connections: readonly BrokenConnection[];
  age: number;
}

/**
 * The members tell each other which connections between nodes are broken. Each shows all of them in its database:
 * `runtime.ring.unheard.2` lists the nodes that node 2 does not hear. While nothing is broken, nobody says anything.
 */
export class BrokenConnections {
  private readonly reports = new Map<NodeId, Report>();
  private readonly keys: MirroredKeys;
  /** Looks since this node has told the others. */
  private silent = 0;
  /** Members that no link reached at the last look. */
  private lost: readonly NodeId[] = [];
  /** The progress of the ring at the last look. */
  private progress = 0;

  constructor(
    database: Database,
    private readonly totem: Pick<Totem, 'join' | 'multicast' | 'members' | 'progress' | 'brokenConnections'>,
    private readonly cluster: NodeState,
  ) {
    this.keys = new MirroredKeys(database);
    totem.join(GROUP, (from, bytes, offset, length) => {
      const connections = decodeReport(bytes, offset, length);
      if (connections === undefined) return;
      this.reports.set(from, { connections, age: 0 });
      this.show();
    });
  }

  follow(event: NodeEvent): void {
    if (event.kind === 'links') return this.look(event.links);
    if (event.kind !== 'transitional' && event.kind !== 'regular') return;
    const { left, joined } = event;
    // Who comes anew does not know the reports, and may have changed its own.
    if (joined.length > 0) this.silent = REPEAT;
    for (const node of [...left, ...joined]) this.reports.delete(node);
    this.show();
  }

  /** Once a second. */
  private look(links: readonly LinkStatus[]): void {
    const { nodeId, open, synchronising } = this.cluster;
    for (const [node, report] of this.reports) if (++report.age > EXPIRY) this.reports.delete(node);
    this.show();
    const found = this.find(links);
    this.silent++;
    // The links of a dead member are down, too. Only a token that has passed it since shows that it is alive.
    const moved = this.totem.progress !== this.progress;
    this.progress = this.totem.progress;
    if (!open || synchronising || !moved) return;
    const said = this.reports.get(nodeId)?.connections ?? [];
    const isNew = JSON.stringify(found) !== JSON.stringify(said);
    const concerned = found.length > 0 || this.all().some(({ from }) => from === nodeId);
    if (!isNew && !(concerned && this.silent >= REPEAT)) return;
    if (this.totem.multicast(GROUP, encodeReport(found))) this.silent = 0;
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
    return distinct([...this.reports.values()].flatMap(({ connections }) => connections));
  }

  private show(): void {
    const unheard = new Map<NodeId, NodeId[]>();
    for (const { from, to } of this.all()) unheard.set(to, [...(unheard.get(to) ?? []), from]);
    this.keys.show(
      new Map([...unheard].map(([to, from]) => [`runtime.ring.unheard.${to}`, value.string(from.join(' '))])),
    );
  }
}

/** The nodes that the transport reaches over none of its links. */
function unreached(links: readonly LinkStatus[]): NodeId[] {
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
