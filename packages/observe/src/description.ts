import type { Configuration } from '@coterie/config';
import type { NodeEvent } from '@coterie/contract';

/** Says who the node is, and which settings every member needs alike. There is no secret among them. */
export function describeNode(configuration: Configuration): NodeEvent {
  const { local, clusterName, totem, transport, transportSettings, nodes } = configuration;
  const { encryption } = transportSettings;
  // Where unlisted nodes are admitted, a non-voter is only in its own list.
  const shared = totem.admitsUnlisted ? nodes.filter(({ votes }) => votes > 0) : nodes;
  const ids = shared.map(({ nodeId }) => nodeId).sort((a, b) => a - b);
  return {
    kind: 'configured',
    node: local.nodeId,
    cluster: clusterName,
    names: Object.fromEntries(nodes.flatMap(({ nodeId, name }) => (name ? [[nodeId, name]] : []))),
    settings: {
      nodelist: ids.join(' '),
      transport,
      token: `${totem.token}`,
      consensus: `${totem.consensus}`,
      ...(encryption === undefined ? {} : { crypto_cipher: encryption.cipher, crypto_hash: encryption.hash }),
    },
  };
}
