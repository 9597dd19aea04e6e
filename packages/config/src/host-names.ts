import type { TotemTransportSettings } from '@coterie/contract';
import type { TransportCapabilities } from '@coterie/contract/manifest';
import { isHostName, parseAddress } from './address.js';
import type { Host } from './configuration.js';
import { loopbackNames } from './loopback-names.js';
import type { ListedNode } from './nodes.js';
import type { Problems } from './problems.js';
import { shown } from './text.js';

type IpVersion = TotemTransportSettings['ipVersion'];
type Family = 4 | 6;

const families: Readonly<Record<IpVersion, readonly Family[]>> = {
  ipv4: [4],
  ipv6: [6],
  'ipv4-6': [4, 6],
  'ipv6-4': [6, 4],
};

/** `totem.ip_version`, or its default if it is missing or mistyped. */
export function ipVersionOf(setting: string | undefined, transport: TransportCapabilities): IpVersion {
  if (setting !== undefined && Object.hasOwn(families, setting)) return setting as IpVersion;
  return transport.ipVersion ?? 'ipv6-4';
}

/**
 * The family in which this node uses an address or a name of its own. Returns undefined if only the resolver can tell.
 */
export function ownFamily(text: string, host: Host, version: IpVersion): Family | undefined {
  const allowed = families[version];
  const found = parseAddress(text)?.family ?? allowed.find((family) => addressIn(family, text, host));
  return found ?? (allowed.length === 1 ? allowed[0] : undefined);
}

function addressIn(family: Family, name: string, { resolved }: Host): string | undefined {
  return resolved?.get(name)?.find((address) => parseAddress(address)?.family === family);
}

/** Reports the names that have no address, or none with which the nodes reach each other. */
export function checkHostNames(
  nodes: readonly ListedNode[],
  local: ListedNode | undefined,
  host: Host,
  version: IpVersion,
  problems: Problems,
): void {
  if (host.resolved === undefined) return;
  const ownFamilies = new Map(
    local?.links.map(({ link, address }) => [link, ownFamily(address, host, version)]),
  );
  for (const listed of nodes) {
    for (const { link, address: name } of listed.links.filter(({ address }) => isHostName(address))) {
      const line = listed.lineOf(`ring${link}_addr`);
      const known = host.resolved.get(name);
      const family = ownFamilies.get(link);
      const whom = listed === local ? 'the others' : `node ${listed.node.nodeId}`;
      const warn = (why: string): void =>
        problems.warning(
          'COTERIE_W_CONFIG_UNRESOLVED',
          line,
          `${why}, so this node cannot reach ${whom} on link ${link}.`,
        );
      if (host.unanswered?.has(name)) warn(`the resolver has not answered for ${shown(name)} yet`);
      else if (known === undefined) warn(`the host name ${shown(name)} has no known address`);
      else if (family !== undefined && addressIn(family, name, host) === undefined) {
        const only = `${shown(name)} has only the address ${known.join(', ')}`;
        if (listed !== local) warn(`${only}, but this node uses IPv${family}`);
        else problems.error('COTERIE_E_CONFIG_ADDRESS', line, `${only}, but totem.ip_version is ${version}.`);
      }
    }
  }
  const addressOf = (_: number, link: number, name: string): string | undefined => {
    const family = ownFamilies.get(link) ?? ownFamily(name, host, version);
    return family && addressIn(family, name, host);
  };
  const byId = new Map(nodes.map((listed) => [listed.node.nodeId, listed]));
  for (const { nodeId, link, message } of loopbackNames(
    nodes.map(({ node }) => node),
    addressOf,
  ))
    problems.warning('COTERIE_W_CONFIG_LOOPBACK', byId.get(nodeId)!.lineOf(`ring${link}_addr`), message);
}
