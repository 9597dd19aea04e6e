import type { Member, NodeId, TransportContext } from '@coterie/contract';
import type { Configuration } from './configuration.js';

/** The nodes of the configuration, as a transport sees them. @param ring the nodes that are connected */
export function members(configuration: Configuration, ring: readonly NodeId[] = []): Member[] {
  // Only the votes of a node without an address count.
  const reachable = configuration.nodes.filter(({ address }) => address !== '');
  const connected = new Set(ring);
  return reachable.map(({ nodeId, address, port, links }) => ({
    nodeId,
    address,
    port,
    ...(links === undefined ? {} : { links }),
    ...(connected.has(nodeId) ? { connected: true } : {}),
  }));
}

/** What a transport is told about the configuration, without the key. */
export function transportContext(configuration: Configuration, ring?: readonly NodeId[]): TransportContext {
  return {
    nodeId: configuration.local.nodeId,
    members: members(configuration, ring),
    name: configuration.transport,
    totem: configuration.transportSettings,
  };
}

/** As {@link transportContext}, with copies of the keys that the transport owns. */
export function sealedContext(configuration: Configuration, ring?: readonly NodeId[]): TransportContext {
  const { key, secondaryKey } = configuration;
  return {
    ...transportContext(configuration, ring),
    ...(key && { key: key.copy() }),
    ...(secondaryKey && { secondaryKey: secondaryKey.copy() }),
  };
}
