import type { ConfiguredNode } from '@coterie/contract';
import { canonicalAddress, isHostName, parseAddress } from './address.js';
import { shown } from './text.js';

/** A host name in the nodelist that leads to the loopback interface. */
export interface LoopbackName {
  readonly nodeId: number;
  readonly link: number;
  readonly message: string;
}

/**
 * Finds names that resolve to a loopback address, unless the whole cluster is on this machine. Debian writes the host's
 * own name into /etc/hosts as 127.0.1.1.
 * @param addressOf the address of a name on a link; undefined if it is not known
 */
export function loopbackNames(
  nodes: readonly ConfiguredNode[],
  addressOf: (nodeId: number, link: number, name: string) => string | undefined,
): LoopbackName[] {
  const ends = nodes.flatMap(({ nodeId, address: first, links = [{ link: 0, address: first }] }) =>
    links.map(({ link, address: name }) => {
      const address = isHostName(name) ? addressOf(nodeId, link, name) : name;
      return { nodeId, link, name, address, isLocal: address !== undefined && isLoopback(address) };
    }),
  );
  const spread = new Set(ends.filter(({ name, isLocal }) => name !== '' && !isLocal).map(({ link }) => link));
  return ends
    .filter(({ link, name, isLocal }) => isLocal && isHostName(name) && spread.has(link))
    .map(({ nodeId, link, name, address }) => ({
      nodeId,
      link,
      message: `the host name ${shown(name)} resolves to the loopback address ${address} here, so node ${nodeId} and the nodes on other machines cannot reach each other on link ${link}. Correct /etc/hosts.`,
    }));
}

function isLoopback(address: string): boolean {
  return parseAddress(address)?.family === 4
    ? address.startsWith('127.')
    : canonicalAddress(address) === canonicalAddress('::1');
}
