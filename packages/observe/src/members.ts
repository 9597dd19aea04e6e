import {
  value,
  type ConfiguredNode,
  type Database,
  type NodeEvent,
  type NodeId,
  type Transport,
} from '@coterie/contract';

/**
 * Keeps `runtime.members.*`: the nodes that have been in the ring since this daemon started (corosync: exec/main.c).
 */
export class MemberKeys {
  private readonly joins = new Map<NodeId, number>();

  /** @param find returns a node of the nodelist; undefined: it is not in the list */
  constructor(
    private readonly database: Database,
    private readonly find: (node: NodeId) => ConfiguredNode | undefined,
    private readonly transport: Pick<Transport, 'addressOf'>,
  ) {}

  follow(event: NodeEvent): void {
    if (event.kind !== 'transitional' && event.kind !== 'regular') return;
    const { joined, left, members } = event;
    for (const node of left) this.status(node, 'left');
    // The name of a member may have been resolved since it joined. A key that a program has deleted stays away, as in
    // corosync.
    for (const node of members)
      if (joined.includes(node) || this.database.get(key(node, 'ip'))) this.showAddresses(node);
    for (const node of joined) {
      const joins = (this.joins.get(node) ?? 0) + 1;
      this.joins.set(node, joins);
      this.database.set(key(node, 'join_count'), value.u32(joins));
      this.status(node, 'joined');
    }
  }

  private status(node: NodeId, status: 'joined' | 'left'): void {
    this.database.set(key(node, 'status'), value.string(status));
  }

  private showAddresses(nodeId: NodeId): void {
    const node = this.find(nodeId);
    const shown = this.database.get(key(nodeId, 'ip'))?.value;
    if (node === undefined && shown !== undefined) return;
    const links = node?.links ?? [{ link: 0, address: node?.address ?? '' }];
    // The blank at the end is corosync's: tools that read the key rely on it.
    const text = links
      .map(({ link, address }) => `r(${link}) ip(${this.transport.addressOf?.(nodeId, link) ?? address}) `)
      .join('');
    if (text !== shown) this.database.set(key(nodeId, 'ip'), value.string(text));
  }
}

function key(node: NodeId, name: string): string {
  return `runtime.members.${node}.${name}`;
}
