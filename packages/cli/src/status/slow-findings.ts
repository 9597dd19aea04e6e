import type { Finding } from '@coterie/cli-kit';
import { slowNodes } from '@coterie/sdk/host';
import type { Snapshot } from './snapshot.js';

/** Names the nodes whose round trips take much longer than the round trips between the other members. */
export function slowFindings({ slow = [], nodes, node: own }: Snapshot): Finding[] {
  const members = nodes.filter(({ member }) => member).map(({ nodeId }) => nodeId);
  return slowNodes(members, slow).map(({ node, latency }) => ({
    severity: 'warning',
    what: `Node ${node}${node === own ? ' (this node)' : ''} is slow: its round trips to most members take ${latency} ms or more.`,
    hint: "The token passes through every node, so one slow node delays the messages of all nodes. Check that node's network for delay or congestion, and its CPU load.",
  }));
}
