import type { Finding } from '@coterie/cli-kit';
import type { Snapshot } from './snapshot.js';

const CAUSES = 'Check its network for packet loss, and its machine for pauses.';

/** Names the nodes that are quarantined, or that the ring evicts again and again. */
export function sickFindings({ sick = [], node: own }: Snapshot): Finding[] {
  return sick.map(({ node, state, evidence }) => ({
    severity: state === 'quarantined' && node === own ? 'error' : 'warning',
    what: `Node ${node}${node === own ? ' (this node)' : ''} is ${state}: ${evidence}.`,
    hint:
      state === 'quarantined'
        ? `${CAUSES} It rejoins within a minute of the repair, and at once if the others need its vote.`
        : `Each eviction stalls all nodes. ${CAUSES} With totem.quarantine, such a node stays out until it is well.`,
  }));
}

export function quarantinedNodes({ sick = [] }: Snapshot): number[] {
  return sick.flatMap(({ node, state }) => (state === 'quarantined' ? node : []));
}
