import { type AgreedSettings, type Cluster, type Database, type NodeId, value } from '@coterie/sdk';
import { settingDifferences } from '@coterie/sdk/host';
import { supersedes, type Stamp } from './stamp.js';
import type { NodeState } from './wire.js';

const DIFFERENCES = 'runtime.admin.differences';
const MAX_DIFFERENCES = 10;

/** The configurations of the members that run this plugin. */
export class Peers {
  private readonly states = new Map<NodeId, NodeState>();

  constructor(
    private readonly cluster: Cluster,
    private readonly database: Database,
  ) {}

  /** The members that run corosync, or Coterie without this plugin. */
  get foreign(): NodeId[] {
    return this.cluster.view.members.filter((node) => !this.states.has(node));
  }

  get highestVersion(): bigint {
    const versions = [...this.states.values()].map(({ version }) => BigInt(version));
    return versions.reduce((a, b) => (a > b ? a : b), 0n);
  }

  /** The newest file, and the member that hands it out. Undefined if it was edited by hand, so it is not handed out. */
  get newest(): { readonly node: NodeId; readonly stamp: Stamp } | undefined {
    const highest = `${this.highestVersion}`;
    const offers = [...this.states].flatMap(([node, { stamp }]) =>
      stamp?.version === highest ? [{ node, stamp }] : [],
    );
    return offers.sort((a, b) => b.stamp.ring - a.stamp.ring || a.node - b.node)[0];
  }

  anyLacks(offered: Stamp): boolean {
    return [...this.states.values()].some(
      ({ version, stamp, inForce }) =>
        supersedes(offered, BigInt(version), stamp) ||
        (stamp !== undefined && inForce['totem.config_version'] !== offered.version),
    );
  }

  clear(): void {
    this.states.clear();
  }

  set(node: NodeId, state: NodeState): void {
    this.states.set(node, state);
  }

  /**
   * Shows the differences to `coterie status`: those of the files, or else those that a reload or restart would end.
   */
  publish(): void {
    const compare = (pick: (state: NodeState) => AgreedSettings): string[] =>
      settingDifferences(new Map([...this.states].map(([node, state]) => [node, pick(state)])));
    const files = compare(({ inForce, onDisk }) => onDisk ?? inForce);
    const running = files.length > 0 ? [] : compare(({ inForce }) => inForce);
    for (const [kind, lines] of Object.entries({ files, running })) {
      const text = lines.slice(0, MAX_DIFFERENCES).join('; ').replaceAll('\0', '').slice(0, 2000);
      if (text !== '') this.database.set(`${DIFFERENCES}.${kind}`, value.string(text));
      else if (this.database.get(`${DIFFERENCES}.${kind}`)) this.database.delete(`${DIFFERENCES}.${kind}`);
    }
  }
}
