import { value, type DatabaseValue, type LinkStatus, type PeerStatus } from '@coterie/contract';

/**
 * The database keys with the state of the links: `runtime.links.0.address`, `.up` and, while the link is down,
 * `.reason` and perhaps `.code`. If the transport connects to each member by itself, there are also
 * `runtime.links.0.peers.<nodeid>.up` and `.reason`, and `.latency_us`, `.mtu`, `.mtu_uncertain` and `.loss_percent` if
 * they are known.
 */
export function linkKeys(links: readonly LinkStatus[]): ReadonlyMap<string, DatabaseValue> {
  const keys = new Map<string, DatabaseValue>();
  for (const link of links) {
    const prefix = `runtime.links.${link.link}`;
    describe(prefix, link, keys);
    for (const peer of link.peers ?? []) describePeer(`${prefix}.peers.${peer.nodeId}`, peer, keys);
  }
  return keys;
}

function describe(prefix: string, status: LinkStatus | PeerStatus, into: Map<string, DatabaseValue>): void {
  into.set(`${prefix}.address`, value.string(status.address));
  into.set(`${prefix}.up`, value.u8(status.up ? 1 : 0));
  if (status.reason !== undefined) into.set(`${prefix}.reason`, value.string(status.reason));
  if (status.code !== undefined) into.set(`${prefix}.code`, value.string(status.code));
}

function describePeer(prefix: string, peer: PeerStatus, into: Map<string, DatabaseValue>): void {
  describe(prefix, peer, into);
  const { latency, mtu, mtuUncertain, loss } = peer;
  if (latency !== undefined) into.set(`${prefix}.latency_us`, value.u32(Math.round(1000 * latency)));
  if (mtu !== undefined) into.set(`${prefix}.mtu`, value.u32(mtu));
  if (mtuUncertain) into.set(`${prefix}.mtu_uncertain`, value.u8(1));
  if (loss !== undefined) into.set(`${prefix}.loss_percent`, value.u8(Math.round(100 * loss)));
}
