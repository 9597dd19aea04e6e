import { canonicalAddress } from './address.js';
import type { Host, LoadInput } from './configuration.js';
import type { ListedNode } from './nodes.js';
import type { Problems } from './problems.js';
import { shown } from './text.js';

/** What tells whether a node is on this host. */
interface Entry {
  readonly name: string | undefined;
  readonly address: string;
  readonly links?: readonly { readonly address: string }[];
}

/**
 * The node this daemon is: the one asked for (`--node`, id or name), else by the rules of find_local_node in
 * totemconfig.c - the host's name, then without its domain, then the names' first parts, then addresses.
 * Undefined after reporting why.
 */
export function findLocalNode(
  nodes: readonly ListedNode[],
  { host, node: asked, running }: Pick<LoadInput, 'host' | 'node' | 'running'>,
  problems: Problems,
  line: number,
): ListedNode | undefined {
  const refuse = (why: string): undefined => void problems.error('COTERIE_E_CONFIG_LOCAL_NODE', line, why);
  if (asked !== undefined) {
    const found = nodes.find(({ node }) => String(node.nodeId) === asked || node.name === asked);
    const known = nodes.map(({ node }) => node.name ?? node.nodeId).join(', ');
    return found ?? refuse(`the nodelist has no node ${shown(asked)}; its nodes are ${known}.`);
  }
  for (const matches of localRules(host)) {
    const found = nodes.filter(({ node }) => matches(node));
    const [first, second] = found;
    if (first === undefined) continue;
    if (second === undefined) return first;
    const ids = found.map(({ node }) => node.nodeId).join(', ');
    const what = `nodes ${ids} are all on this host`;
    // corosync knows no ports of nodes, so that a file without them means one daemon, which takes the first.
    if (found.every(({ links }) => links.every(({ port }) => port === 0))) {
      const message = `${what}; this daemon is the first of them, ${first.node.nodeId}.`;
      problems.warning('COTERIE_W_CONFIG_DUPLICATE_NODE', second.line, message);
      return first;
    }
    return refuse(`${what}. Start the daemon with --node ID to choose one.`);
  }
  const same = nodes.find(({ node }) => node.nodeId === running);
  if (same !== undefined) return same;
  return refuse(`no node of the nodelist has the name ${shown(host.hostname)} or an address of this host.`);
}

/** Returns the entry that {@link findLocalNode} would choose. */
export function localEntry<T extends Entry>(nodes: readonly T[], host: Host): T | undefined {
  return [...localRules(host)].flatMap((matches) => nodes.filter(matches))[0];
}

/** Reports a node that was found by its name, if this host has none of its addresses. */
export function checkOwnAddress({ node, links, line }: ListedNode, host: Host, problems: Problems): void {
  const own = new Set(host.addresses.map(canonicalAddress));
  const isHere = (address: string): boolean =>
    /^(127\..*|0\.0\.0\.0|::)$/.test(address) || own.has(canonicalAddress(address));
  const addresses = links.map(({ address }) => address);
  const known = addresses.flatMap((address) => [address, ...(host.resolved?.get(address) ?? [])]);
  if (host.resolved === undefined || known.some(isHere)) return;
  problems.warning(
    'COTERIE_W_CONFIG_OWN_ADDRESS',
    line,
    `no running interface of this host has the address of its node ${node.nodeId}, ${addresses.map(shown).join(', ')}. The daemon would wait for it.`,
  );
}

/** From the surest to the least sure; the first that any node satisfies decides. */
function* localRules(host: Host): Generator<(node: Entry) => boolean> {
  const named =
    (wanted: string, strip = (text: string) => text) =>
    ({ name, address }: Entry): boolean =>
      [name, address].some((text) => text !== undefined && strip(text) === wanted);
  let shortened = host.hostname;
  yield named(shortened);
  while (shortened.includes('.')) {
    shortened = shortened.slice(0, shortened.lastIndexOf('.'));
    yield named(shortened);
  }
  yield named(shortened, (text) => text.split('.')[0] as string);
  const own = new Set(host.addresses.map(canonicalAddress));
  const isOwn = (address: string): boolean => own.has(canonicalAddress(address));
  const leadsHere = (text: string | undefined): boolean =>
    text !== undefined && (host.resolved?.get(text)?.some(isOwn) ?? false);
  yield ({ address }) => isOwn(address);
  yield ({ name, address }) => [name, address].some(leadsHere);
  // corosync looks at the first link only, which may be late.
  yield ({ links = [] }) => links.some(({ address }) => isOwn(address) || leadsHere(address));
}
