import { readKeys } from '@coterie/engine-confdb/client';
import type { QuorumClient, VoteInfo } from '../client.js';

export type NodeVotes = Pick<VoteInfo, 'nodeId' | 'votes'> & {
  readonly name: string | undefined;
  readonly state: string;
};

/** The votes of every node of the nodelist and of the ring. */
export async function nodeVotes(client: QuorumClient, runDir: string): Promise<NodeVotes[]> {
  const members = await firstMembers(client);
  const keys = await readKeys(runDir, ['nodelist.node.']);
  const nodes = new Map<number, NodeVotes>();
  for (const node of new Set(Array.from(keys.keys(), (key) => key.split('.', 3).join('.')))) {
    const [id, name, votes] = ['nodeid', 'name', 'quorum_votes'].map(
      (key) => keys.get(`${node}.${key}`)?.value,
    );
    const nodeId = Number(id ?? 0);
    nodes.set(nodeId, { nodeId, name: name?.toString(), votes: Number(votes ?? 1), state: 'absent' });
  }
  for (const nodeId of members) {
    const { votes, state } = await client.info(nodeId);
    nodes.set(nodeId, { nodeId, name: nodes.get(nodeId)?.name, votes, state });
  }
  return [...nodes.values()].sort((a, b) => a.nodeId - b.nodeId);
}

async function firstMembers(client: QuorumClient): Promise<readonly number[]> {
  for await (const { members } of client.watch()) return members;
  return [];
}
