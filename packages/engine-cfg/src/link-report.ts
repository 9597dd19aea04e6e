import type { Cluster, ConfiguredNode, Links, NodeId, Nodelist, PeerStatus } from '@coterie/sdk';
import type { NodeLink, NodeLinks, Ring } from './link-wire.js';

/** Answers questions of programs about addresses and links. */
export interface LinkReport {
  /** The links of this node. */
  rings(): readonly Ring[];
  /** The links to a node; undefined if the transport does not know the node. */
  to(node: NodeId): NodeLinks | undefined;
  /** The addresses of a node, link by link; empty if the nodelist does not have it. */
  addresses(node: NodeId): readonly string[];
}

/** The only link of udp and udpu. A node is connected if it is in the ring (totemudpu_nodestatus_get). */
export class SingleLink implements LinkReport {
  /** @param mtu returns the number of bytes of a message that fit into a packet */
  constructor(
    private readonly cluster: Pick<Cluster, 'view'>,
    private readonly nodelist: Nodelist,
    private readonly links: Links | undefined,
    private readonly mtu: () => number,
  ) {}

  rings(): readonly Ring[] {
    return [{ link: 0, address: this.addressOf(this.nodelist.local), status: 'OK' }];
  }

  to(node: NodeId): NodeLinks {
    const found = find(this.nodelist, node);
    if (found === undefined) return { reachable: false, links: [] };
    const reachable = this.cluster.view.members.includes(node);
    // The address of the node is in the field where knet has this node's address, as in corosync.
    const source = this.addressOf(found);
    const link = { link: 0, connected: reachable, mtu: this.mtu(), source };
    return { reachable, links: [{ ...link, destination: '' }] };
  }

  addresses(node: NodeId): readonly string[] {
    const found = find(this.nodelist, node);
    return found === undefined ? [] : [this.addressOf(found)];
  }

  /** The nodelist may have a name, for which the transport knows the address. */
  private addressOf({ nodeId, address }: ConfiguredNode): string {
    return this.links?.addressOf?.(nodeId, 0) ?? address;
  }
}

/** The MTU that knet shows for its loopback link. */
const OWN_MTU = 65_535;

/** The links of knet, which knows the state of each link to each node (totemknet.c). */
export class SeveralLinks implements LinkReport {
  constructor(
    private readonly nodelist: Nodelist,
    private readonly links: Links,
  ) {}

  rings(): readonly Ring[] {
    const { local, nodes } = this.nodelist;
    const ids = nodes.map(({ nodeId }) => nodeId).sort((a, b) => a - b);
    return this.links.status().map(({ link, address, peers = [] }) => {
      const up = new Set(peers.filter((peer) => peer.up).map(({ nodeId }) => nodeId));
      // The status has a character for each node: n for this node, 1 for a link that is in use, and 3 if it is also
      // connected.
      const status = ids.map((id) => (id === local.nodeId ? 'n' : up.has(id) ? '3' : '1')).join('');
      return { link, address, status };
    });
  }

  to(node: NodeId): NodeLinks | undefined {
    const found = find(this.nodelist, node);
    if (found === undefined) return undefined;
    const links = node === this.nodelist.local.nodeId ? this.toItself() : this.toOther(found);
    return { reachable: links.some(({ connected }) => connected), links };
  }

  addresses(node: NodeId): readonly string[] {
    const own = node === this.nodelist.local.nodeId;
    const seen = new Map<number, string | undefined>();
    for (const status of this.links.status())
      seen.set(status.link, own ? status.address : peerOf(status.peers, node)?.address);
    // The nodelist may have a name, for which the transport knows the address.
    return (find(this.nodelist, node)?.links ?? []).map(({ link, address }) => seen.get(link) ?? address);
  }

  private toItself(): readonly NodeLink[] {
    const first = this.links.status().find(({ link }) => link === 0);
    if (first === undefined) return [];
    const { address } = first;
    return [{ link: 0, connected: true, mtu: OWN_MTU, source: address, destination: address }];
  }

  private toOther({ nodeId, links = [] }: ConfiguredNode): readonly NodeLink[] {
    const status = this.links.status();
    return links.map(({ link, address }) => {
      const own = status.find((each) => each.link === link);
      const peer = peerOf(own?.peers, nodeId);
      return {
        link,
        connected: peer?.up ?? false,
        mtu: peer?.mtu ?? 0,
        source: own?.address ?? '',
        destination: peer?.address ?? address,
      };
    });
  }
}

function find(nodelist: Nodelist, node: NodeId): ConfiguredNode | undefined {
  return nodelist.nodes.find(({ nodeId }) => nodeId === node);
}

function peerOf(peers: readonly PeerStatus[] | undefined, node: NodeId): PeerStatus | undefined {
  return peers?.find(({ nodeId }) => nodeId === node);
}
