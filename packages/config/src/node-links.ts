import type { TotemTransportSettings } from '@coterie/contract';
import { parseAddress } from './address.js';
import type { ChosenTransport } from './capabilities.js';
import type { ListedNode } from './nodes.js';
import type { Problems } from './problems.js';

type IpVersion = TotemTransportSettings['ipVersion'];

/** The numbers of the links that nodes have. */
export function linksOfAll(nodes: readonly ListedNode[]): readonly number[] {
  return [...new Set(nodes.flatMap(({ links }) => links.map(({ link }) => link)))].sort((a, b) => a - b);
}

/** Describes the transport's limit, for messages about a link that it does not have. */
export function linkLimit({ name, links }: ChosenTransport): string {
  return links > 1
    ? `transport ${name} has only links 0 to ${links - 1}.`
    : `transport ${name} has one link, with linknumber 0 and ring0_addr; knet has up to eight.`;
}

/** What totem_volatile_config_validate refuses about the links of the nodes. */
export function checkNodeLinks(
  nodes: readonly ListedNode[],
  transport: ChosenTransport,
  ipVersion: IpVersion,
  problems: Problems,
): void {
  const links = linksOfAll(nodes);
  if (transport.links > 1) checkSeveral(nodes, links, problems);
  for (const { links: own, lineOf } of nodes) {
    for (const key of own.filter(({ link }) => link >= transport.links).map(({ link }) => `ring${link}_addr`))
      problems.error('COTERIE_E_CONFIG_LINKS', lineOf(key), `${key}: ${linkLimit(transport)}`);
  }
  for (const link of links) checkFamilies(nodes, link, ipVersion, problems);
}

function checkSeveral(nodes: readonly ListedNode[], links: readonly number[], problems: Problems): void {
  const reachable = nodes.filter(({ links: own }) => own.length > 0);
  for (const { node, links: own, line, position } of nodes) {
    const missing = links.filter((link) => !own.some((each) => each.link === link));
    if (own.length > 0 && missing.length > 0) {
      const names = missing.map((link) => `ring${link}_addr`).join(', ');
      problems.error(
        'COTERIE_E_CONFIG_LINKS',
        line,
        `node ${node.nodeId} has no ${names}, which other nodes have. All nodes need the same links.`,
      );
    }
    // corosync looks at as many nodes from the first on as have addresses.
    if (links.length > 1 && node.name === undefined && position < reachable.length) {
      problems.error(
        'COTERIE_E_CONFIG_MISSING',
        line,
        `node ${node.nodeId} has no "name", which is required if there are several links.`,
      );
    }
  }
}

/** All addresses of a link are of one family, and of one that `ip_version` allows. */
function checkFamilies(
  nodes: readonly ListedNode[],
  link: number,
  ipVersion: IpVersion,
  problems: Problems,
): void {
  let first: { family: 4 | 6; address: string } | undefined;
  for (const { links, lineOf } of nodes) {
    const address = links.find((each) => each.link === link)?.address;
    const family = address === undefined ? undefined : parseAddress(address)?.family;
    if (address === undefined || family === undefined) continue;
    const line = lineOf(`ring${link}_addr`);
    const refuse = (why: string): void => problems.error('COTERIE_E_CONFIG_ADDRESS', line, why);
    if ((ipVersion === 'ipv4' && family === 6) || (ipVersion === 'ipv6' && family === 4)) {
      refuse(`${address} is an IPv${family} address, but totem.ip_version is ${ipVersion}.`);
      continue;
    }
    first ??= { family, address };
    if (first.family !== family) refuse(`${address} and ${first.address} are of different IP families.`);
  }
}
