import type { Finding } from '@coterie/cli-kit';
import { oneWarning } from '../one-finding.js';
import { namedNodes } from './link-findings.js';
import type { Snapshot } from './snapshot.js';
import { toleratedFailures } from './tolerance.js';

/** Finds the daemons without whose votes the cluster survives no failure. An interrupted join leaves such a daemon. */
export function voteFindings(now: Snapshot): Finding[] {
  const { survives, votes, daemonsWithoutVote: lacking = [] } = now;
  if (survives !== 0 || votes === undefined || lacking.length === 0) return [];
  const expected = votes.expected + lacking.length;
  const more = {
    ...votes,
    expected,
    total: votes.total + lacking.length,
    needed: Math.floor(expected / 2) + 1,
  };
  const nodes = now.nodes.map((node) => (lacking.includes(node.nodeId) ? { ...node, votes: 1 } : node));
  if (toleratedFailures({ votes: more }, nodes) === 0) return [];
  return oneWarning(
    `The cluster survives no node failure, because ${namedNodes(lacking)} ${lacking.length === 1 ? 'has' : 'have'} no vote.`,
    'Do not stop a node. To complete an interrupted join, run "coterie cluster invite" on a node with a vote, and then "coterie cluster join TOKEN" on each node without one. Otherwise, change quorum_votes in corosync.conf.',
  );
}
