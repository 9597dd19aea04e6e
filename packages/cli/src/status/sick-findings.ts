import type { Finding } from '@coterie/cli-kit';
import type { Snapshot } from './snapshot.js';

const CAUSES = "Check that node's network for packet loss, and its machine for pauses.";

/** Names the nodes that are quarantined, or that the ring evicts again and again. */
export function sickFindings(now: Snapshot): Finding[] {
  const { sick = [], node: own } = now;
  return sick.map(({ node, state, evidence }) => ({
    severity: state === 'quarantined' && node === own ? 'error' : 'warning',
    what: `Node ${node}${node === own ? ' (this node)' : ''} is ${state}: ${evidence}.`,
    hint:
      state === 'quarantined'
        ? `${CAUSES} The node rejoins within a minute after the fault ends, or immediately if the other nodes need its vote.`
        : `Each eviction stalls all nodes. ${CAUSES}${quarantineAdvice(now)}`,
  }));
}

/** Reports packet loss and delays that have removed no node. */
export function degradationFindings({ lossy = [], slowPercent, links, starved }: Snapshot): Finding[] {
  const found: Finding[] = [];
  // A node with a lossy link is left out, because the finding about that link says more.
  const losing = lossy.filter(({ node }) => !links.some(({ peer, up, loss }) => peer === node && up && loss));
  if (losing.length > 0) {
    const rates = losing.map(({ node, percent }) => `${percent} % to node ${node}`);
    found.push({
      severity: 'warning',
      what: `The network loses packets: of the recent pings, ${rates.join(', ')}.`,
      hint: 'Check the interfaces, cables and switch ports at both ends. If only one node reports packet loss to all other nodes, start with that node.',
    });
  }
  if (slowPercent !== undefined && starved === undefined) {
    found.push({
      severity: 'warning',
      what: `The ring is slow: it has delayed messages for ${slowPercent} % of the last 20 s.`,
      hint: 'The token passes through every node. Look for a saturated or lossy link, and for a node that lacks CPU time.',
    });
  }
  return found;
}

export function quarantinedNodes({ sick = [] }: Snapshot): number[] {
  return sick.flatMap(({ node, state }) => (state === 'quarantined' ? node : []));
}

/** Recommends the quarantine from three nodes on. It needs two accusers, and a quorum device is none. */
function quarantineAdvice({ quarantine, nodes }: Snapshot): string {
  return quarantine || nodes.length < 3
    ? ''
    : ' If you enable totem.quarantine, a node that keeps stalling the ring stays out until its fault has ended.';
}
