import type { LinkStatus, PeerStatus } from '@coterie/sdk';
import type { Link } from './link.js';
import { endOn } from './member-end.js';
import type { Path } from './path.js';
import type { Peer } from './peer.js';
import type { Peers } from './peers.js';

/** The status of a link and of the paths over it, for people to read. */
export function statusOf(link: Link, peers: Peers, now: number): LinkStatus {
  return {
    link: link.number,
    address: link.addressOf(link.ownId) ?? link.address,
    up: link.reason === undefined,
    reason: link.reason,
    peers: Array.from(peers.all(), (peer) => peerStatus(link, peer, now)),
  };
}

function peerStatus(link: Link, { nodeId, member, paths }: Peer, now: number): PeerStatus {
  const end = endOn(member, link.number);
  const address = link.addressOf(nodeId) ?? end?.address ?? '';
  const path = paths.get(link.number);
  if (end === undefined || path === undefined) {
    return { nodeId, address, up: false, reason: `has no address for link ${link.number}` };
  }
  const { up, shownMtu, pings } = path;
  const status = { nodeId, address, up, reason: up ? undefined : whyDown(path, now), mtu: shownMtu };
  return pings.latency.samples === 0 ? status : { ...status, latency: pings.latency.mean };
}

function whyDown({ target, pings, lastUnopened, link }: Path, now: number): string {
  if (!link.isOpen) return 'the link is not open here';
  if (target < 0) return 'its name does not resolve to an address';
  const { lastPong } = pings;
  if (lastUnopened > (lastPong ?? -Infinity)) {
    return 'packets from it do not open: its key, cipher or hash differs';
  }
  if (lastPong === undefined) return 'it has not answered yet';
  return `no answer since ${Math.max(1, Math.round((now - lastPong) / 1000))} s`;
}
