import type { LinkDownReason, LinkStatus, PeerStatus } from '@coterie/sdk';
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
    peers: Array.from(peers.all(), (peer) => ({
      ...peerStatus(link, peer, now),
      ...qualityOf(peer.paths.get(link.number)),
    })),
  };
}

function qualityOf(path: Path | undefined): Pick<PeerStatus, 'loss' | 'mtuUncertain' | 'minLatency'> {
  if (path === undefined) return {};
  const loss = path.loss.rate;
  const minLatency = path.recentLatency.least;
  return {
    ...(loss !== undefined && { loss }),
    ...(path.mtuUncertain && { mtuUncertain: true }),
    ...(minLatency !== undefined && { minLatency }),
  };
}

function peerStatus(link: Link, { nodeId, member, paths }: Peer, now: number): PeerStatus {
  const end = endOn(member, link.number);
  const address = link.addressOf(nodeId) ?? end?.address ?? '';
  const path = paths.get(link.number);
  if (end === undefined || path === undefined) {
    return {
      nodeId,
      address,
      up: false,
      reason: `has no address for link ${link.number}`,
      code: 'noAddress',
    };
  }
  const { up, shownMtu, pings } = path;
  const why = up ? { reason: undefined } : whyDown(path, now);
  const status = { nodeId, address, up, ...why, mtu: shownMtu, pings: { ...pings.counts } };
  return pings.latency.samples === 0 ? status : { ...status, latency: pings.latency.mean };
}

interface Down {
  readonly code: LinkDownReason;
  readonly reason: string;
}

/** Whether another member has the same address on the link, so that the source of a packet does not tell them apart. */
export function sharesAddress({ link, end }: Path): boolean {
  return link.members.filter(({ address }) => address === end?.address).length > 1;
}

function whyDown(path: Path, now: number): Down {
  const { target, pings, lastUnopened, link } = path;
  if (!link.isOpen) return { code: 'closed', reason: 'the local socket is not bound' };
  if (target < 0) return { code: 'unresolved', reason: 'its name does not resolve to an address' };
  const { lastPong } = pings;
  if (lastUnopened > (lastPong ?? -Infinity)) {
    const whose = sharesAddress(path)
      ? 'the key, cipher or hash of a node at its address'
      : 'its key, cipher or hash';
    return { code: 'keyMismatch', reason: `decryption failed: ${whose} differs` };
  }
  if (lastPong === undefined) return { code: 'noResponse', reason: 'no response yet' };
  const seconds = Math.max(1, Math.round((now - lastPong) / 1000));
  return { code: 'noResponse', reason: `no response for ${seconds} s` };
}
