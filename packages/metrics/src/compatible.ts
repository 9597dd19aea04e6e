import { formatRing } from '@coterie/sdk';
import { gauge, type Metric } from './metric.js';
import { nodeName, type Reading } from './reading.js';

/** The metrics of ha_cluster_exporter about corosync, for dashboards and alerts that use them. */
export const compatible: readonly Metric[] = [
  gauge('ha_cluster_corosync_quorate', [], '1 if this partition has quorum', (node, give) =>
    give(node.observations.quorate ? 1 : 0),
  ),
  gauge(
    'ha_cluster_corosync_quorum_votes',
    ['type'],
    'Vote counts: `expected_votes`, `highest_expected`, `total_votes`, and `quorum` for the votes that quorum requires',
    ({ votes }, give) => {
      if (votes === undefined) return;
      give(votes.expected, 'expected_votes');
      give(votes.highestExpected, 'highest_expected');
      give(votes.total, 'total_votes');
      give(votes.needed, 'quorum');
    },
  ),
  gauge(
    'ha_cluster_corosync_member_votes',
    ['node_id', 'node', 'local'],
    'Votes of each node; a quorum device is listed with node id 0',
    (node, give) => {
      const { votes, nodelist } = node;
      for (const [nodeId, count] of votes?.members ?? [])
        give(count, String(nodeId), nodeName(node, nodeId), String(nodeId === nodelist.local.nodeId));
      if (votes?.device !== undefined) give(votes.device, '0', 'Qdevice', 'false');
    },
  ),
  gauge(
    'ha_cluster_corosync_rings',
    ['ring_id', 'node_id', 'number', 'address'],
    '1 if the link works; 0 if it is down or if at least one ring member cannot be reached over it',
    (node, give) => {
      const ring = formatRing(node.observations.view.ring);
      for (const link of node.links) {
        const { nodeId } = node.nodelist.local;
        give(works(node, link) ? 1 : 0, ring, String(nodeId), String(link.link), link.address);
      }
    },
  ),
  gauge('ha_cluster_corosync_ring_errors', [], 'The number of links that do not work', (node, give) =>
    give(node.links.filter((link) => !works(node, link)).length),
  ),
];

/** A node that is not in the ring has no link that works, and that is no fault of the links. */
function works({ observations }: Reading, { up, peers = [] }: Reading['links'][number]): boolean {
  const { members } = observations.view;
  return up && peers.every((peer) => peer.up || !members.includes(peer.nodeId));
}
