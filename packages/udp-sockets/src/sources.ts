import type { Member, NodeId } from '@coterie/sdk';
import { plain } from './local-address.js';
import type { Source } from './socket.js';

/** The addresses that may send, without duplicates. Several nodes may share one. */
export function sourcesOf(members: readonly Pick<Member, 'nodeId' | 'address'>[]): Source[] {
  const nodes = new Map<string, NodeId>();
  for (const member of members) {
    const address = plain(member.address);
    nodes.set(address, nodes.has(address) ? 0 : member.nodeId);
  }
  return [...nodes].map(([address, nodeId]) => ({ address, nodeId }));
}
