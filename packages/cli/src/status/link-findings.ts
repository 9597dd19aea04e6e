import type { Finding } from '@coterie/cli-kit';
import { oneWarning } from '../one-finding.js';
import type { LinkStatus, NodeStatus, Snapshot } from './snapshot.js';

/**
 * Bytes that a packet carries with the smallest MTU of IPv6, 1280. If a path carries fewer, its MTU is wrong somewhere.
 */
const SMALLEST_USUAL = 1100;

type Path = LinkStatus & { readonly peer: number };

/** Finds the problems of this node's links. Paths with the same problem on the same link are one finding. */
export function linkFindings(now: Snapshot): Finding[] {
  const found = now.links.filter(({ peer, up }) => peer === undefined && !up).map((own) => closed(own, now));
  found.push(...onLoopback(now));
  const others = nodesWithOtherKey(now);
  if (others.length > 0) found.push(otherKeys(others, now));
  const open = now.links.filter(({ peer, up }) => peer === undefined && up);
  for (const { link } of open) {
    const paths = pathsOver(now, link);
    // Another finding names the nodes that are not in the ring.
    const down = paths.filter(({ up, peer }) => !up && isMember(now, peer));
    const withoutAddress = down.filter(hasNoAddress);
    const silent = down.filter((path) => !hasNoAddress(path));
    if (withoutAddress.length > 0) found.push(missingAddress(link, withoutAddress));
    if (silent.length > 0) found.push(pathsDown(link, silent, paths, now));
    found.push(...lossy(link, paths), ...narrow(link, paths));
  }
  return found;
}

/** Finds that all of this node's own links are down. Then it can tell nothing about the other nodes. */
export function isIsolated({ links, nodes }: Snapshot): boolean {
  const own = links.filter(({ peer }) => peer === undefined);
  return nodes.length > 1 && own.length > 0 && own.every(({ up }) => !up);
}

/** Finds the nodes whose packets this node cannot decrypt. */
export function nodesWithOtherKey({ links }: Snapshot): number[] {
  const nodes = links.flatMap(({ peer, up, code }) =>
    peer !== undefined && !up && code === 'keyMismatch' ? [peer] : [],
  );
  return [...new Set(nodes)].sort((a, b) => a - b);
}

/**
 * Finds links on which this node's name has led it to the loopback interface, while nodes on other machines are
 * missing.
 */
function onLoopback({ links, nodes, node }: Snapshot): Finding[] {
  const isLoopback = (address: string): boolean => /^(127\.|::1$|localhost$)/.test(address);
  const own = nodes.find(({ nodeId }) => nodeId === node);
  const isRemote = ({ nodeId, address }: NodeStatus): boolean =>
    !isLoopback(links.find(({ peer }) => peer === nodeId)?.address ?? address);
  if (!nodes.some((other) => !other.member && other.address !== own?.address && isRemote(other))) return [];
  return links
    .filter(({ peer, address }) => peer === undefined && isLoopback(address))
    .map(({ link, address }) => ({
      severity: 'warning',
      what: `Link ${link} of this node is at the loopback address ${address}, which other machines cannot reach.`,
      hint: `Correct this node's ring${link}_addr, or the entry for that host name in /etc/hosts. Then restart the daemon.`,
    }));
}

function closed({ link, address, reason = 'no reason given' }: LinkStatus, { links }: Snapshot): Finding {
  const alone = !links.some(({ peer, up }) => peer === undefined && up);
  const which = links.some((other) => other.link !== link) ? `Link ${link}` : 'The link';
  return {
    severity: alone ? 'error' : 'warning',
    what: `${which} at ${address} is down: ${reason}.`,
    hint: alone
      ? 'This node is isolated. Check its own interface, cable and switch port. The daemon keeps retrying.'
      : 'The other links still work. Check the interface, cable and switch of this link. The daemon keeps retrying.',
  };
}

function otherKeys(others: readonly number[], { nodes, node, embedded }: Snapshot): Finding {
  const rest = nodes.filter(({ nodeId }) => nodeId !== node && !others.includes(nodeId));
  const thisNodeDiffers = rest.length === 0 && others.length > 1;
  // A node that is merely stopped cannot be told from the sender of the packets if both have one address.
  const addresses = new Set(
    nodes.filter(({ nodeId }) => others.includes(nodeId)).map(({ address }) => address),
  );
  const some = addresses.size < others.length ? 'at least one of ' : '';
  return {
    severity: 'error',
    what: thisNodeDiffers
      ? `The key of this node differs from that of ${some}${namedNodes(others)}: they cannot decrypt each other's packets.`
      : `The key of ${some}${namedNodes(others)} differs from that of this node: they cannot decrypt each other's packets.`,
    // After an interrupted rotation, it is the majority that has not read its key files yet.
    hint: embedded
      ? 'Give all replicas the same key. To rotate the key, first give all replicas the new key as secondaryKey.'
      : 'Give all nodes the same key file, crypto_cipher and crypto_hash, then run on every node: coterie reload',
  };
}

function missingAddress(link: number, paths: readonly Path[]): Finding {
  return {
    severity: 'warning',
    what: `${capital(namedNodes(peers(paths)))} ${paths.length === 1 ? 'has' : 'have'} no address for link ${link}.`,
    hint: `Add ring${link}_addr to the nodelist on every node, then run: coterie reload`,
  };
}

function pathsDown(
  link: number,
  down: readonly Path[],
  paths: readonly Path[],
  { links }: Snapshot,
): Finding {
  const others = links.some((path) => path.link !== link && path.peer === down[0]?.peer && path.up);
  const all = down.length === paths.length && paths.length > 1;
  return {
    severity: 'warning',
    what: `Link ${link} to ${namedNodes(peers(down))} is down: ${down[0]?.reason ?? 'no reason given'}.`,
    hint: `${others ? 'The other links still work. ' : ''}Check ${all ? "this node's interface and cable, and the switch" : 'the interface, the cable and the firewall at the other end'}.`,
  };
}

/** Finds paths that lose pings. It blames neither end, because a ping does not tell where it was lost. */
function lossy(link: number, paths: readonly Path[]): Finding[] {
  const losing = paths.filter(({ up, loss }) => up && loss !== undefined);
  if (losing.length === 0) return [];
  const rates = losing.map(({ peer, loss = 0 }) => `${Math.round(100 * loss)} % to node ${peer}`);
  return oneWarning(
    `Link ${link} loses packets: of the recent pings, ${rates.join(', ')}.`,
    'Check the interfaces, cables and switch ports at both ends. If only one node reports packet loss to all other nodes, start with that node.',
  );
}

/** Finds paths that carry smaller packets than others over the same link, or than any network should. */
function narrow(link: number, paths: readonly Path[]): Finding[] {
  const sizes = paths.flatMap(({ up, mtu }) => (up && mtu !== undefined ? [mtu] : []));
  const usual = Math.max(...sizes, SMALLEST_USUAL);
  const thin = paths.filter(({ up, mtu = usual, mtuUncertain }) => up && mtu < usual && !mtuUncertain);
  if (thin.length === 0) return [];
  const least = Math.min(...thin.map(({ mtu = usual }) => mtu));
  const subject = thin.length === 1 ? 'The path' : 'The paths';
  return oneWarning(
    `${subject} to ${namedNodes(peers(thin))} over link ${link} ${thin.length === 1 ? 'carries' : 'carry'} only ${least.toLocaleString('en')} bytes.`,
    'Packets to all nodes are fragmented to fit that path MTU. Compare the MTU of the interfaces and switches on the path.',
  );
}

function pathsOver({ links }: Snapshot, link: number): Path[] {
  return links.filter((path): path is Path => path.link === link && path.peer !== undefined);
}

export function isMember({ nodes }: Snapshot, node: number): boolean {
  return nodes.some(({ nodeId, member }) => nodeId === node && member);
}

function hasNoAddress({ code }: Path): boolean {
  return code === 'noAddress';
}

function peers(paths: readonly Path[]): number[] {
  return paths.map(({ peer }) => peer);
}

export function namedNodes(nodes: readonly number[]): string {
  return `node${nodes.length === 1 ? '' : 's'} ${nodes.join(', ')}`;
}

function capital(text: string): string {
  return `${text.slice(0, 1).toUpperCase()}${text.slice(1)}`;
}
