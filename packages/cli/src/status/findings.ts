import type { Finding } from '@coterie/cli-kit';
import { clockFindings } from './clock-findings.js';
import { connectionFindings, nodesApart } from './connection-findings.js';
import { deviceFindings } from './device-findings.js';
import { diskFindings, waitsForDisk } from './disk-findings.js';
import { engineFindings } from './engine-findings.js';
import { isIsolated, linkFindings, nodesWithOtherKey } from './link-findings.js';
import { pluginFindings } from './plugin-findings.js';
import { programFindings } from './program-findings.js';
import { degradationFindings, quarantinedNodes, sickFindings } from './sick-findings.js';
import { slowFindings } from './slow-findings.js';
import type { NodeStatus, Snapshot } from './snapshot.js';
import { stallFindings } from './stall-findings.js';
import { starvedFindings } from './starved-findings.js';
import { explainsSuspension, stateFindings } from './state-findings.js';
import { versionFindings } from './version-findings.js';
import { voteFindings } from './vote-findings.js';

/** Finds the problems of a node and its ring, errors first. */
export function findings(now: Snapshot): Finding[] {
  const absent = now.nodes.filter(({ member }) => !member);
  // The cause comes first, and its effects are not blamed on other nodes.
  const isolated = isIsolated(now);
  const found = diskFindings(now);
  if (isolated) found.push(...linkFindings(now));
  else if (!waitsForDisk(now)) found.push(...stallFindings(now));
  found.push(...sickFindings(now));
  if (!now.quorate) found.push(notQuorate(now, absent));
  found.push(...stateFindings(isolated ? { ...now, waiting: undefined } : now));
  if (!isolated)
    found.push(
      ...linkFindings(now),
      ...connectionFindings(now),
      ...slowFindings(now),
      ...degradationFindings(now),
    );
  found.push(...starvedFindings(now));
  const stuck =
    (now.counters['firewall_enabled_or_nic_failure'] ?? 0) > 0 ||
    (now.counters['continuous_gather'] ?? 0) > 1;
  if (stuck && !isolated && !waitsForDisk(now)) {
    found.push({
      severity: 'error',
      what: 'This node cannot form a ring: it is stuck in the gather state.',
      hint: "Check the network interface and the firewall. The ring's port must be open in both directions.",
    });
  }
  for (const { engine, reason } of now.aside) {
    if (explainsSuspension(now, engine)) continue;
    found.push({
      severity: 'error',
      what: `The engine ${engine} is suspended on this node: ${reason}.`,
      hint: 'Programs cannot use the engine on this node. The log gives details. Fix the cause, or install the version that the other nodes run, and then restart the daemon.',
    });
  }
  found.push(
    ...engineFindings(now),
    ...pluginFindings(now),
    ...programFindings(now.failing),
    ...differenceFindings(now),
  );
  const explained = [
    ...nodesWithOtherKey(now),
    ...nodesApart(now),
    ...(now.hungDisks ?? []),
    ...quarantinedNodes(now),
  ];
  const missing = absent.filter(({ nodeId }) => !explained.includes(nodeId));
  if (missing.length > 0 && now.quorate && !isolated) {
    found.push({
      severity: 'warning',
      what: `${missing.length === 1 ? 'A node is' : `${missing.length} nodes are`} not in the ring: ${names(missing)}.`,
      hint: 'Check whether the daemon is running there. If it is, its log names the nodes that it can reach.',
    });
  }
  for (const { nodeId, address } of now.nodes.filter(({ votes }) => votes === undefined)) {
    found.push({
      severity: 'warning',
      what: `Node ${nodeId} (${address}) is in the ring but not in this node's nodelist.`,
      hint: 'Add that node to corosync.conf on every node, or stop it.',
    });
  }
  found.push(...deviceFindings(now), ...voteFindings(now), ...versionFindings(now), ...clockFindings(now));
  if (now.exposed) {
    found.push({
      severity: 'warning',
      what: 'Packets between the nodes are not encrypted: anyone on their network can read and forge them.',
      hint: 'Run "coterie keygen", which generates a key and explains how to use it. If you trust that network, set "crypto_cipher: none" in the totem section.',
    });
  }
  return found.sort((a, b) => Number(b.severity === 'error') - Number(a.severity === 'error'));
}

function differenceFindings({ differences }: Snapshot): Finding[] {
  const found: Finding[] = [];
  if (differences?.files !== undefined) {
    found.push({
      severity: 'warning',
      what: `The corosync.conf files of the nodes differ: ${differences.files}.`,
      hint: 'Install one file on all nodes with "coterie config apply FILE", or make the files identical and run "coterie reload".',
    });
  }
  if (differences?.running !== undefined) {
    found.push({
      severity: 'warning',
      what: `The nodes run with different settings: ${differences.running}.`,
      hint: 'The files are identical. Run "coterie reload", which also lists the settings that need a restart.',
    });
  }
  return found;
}

function notQuorate(now: Snapshot, absent: readonly NodeStatus[]): Finding {
  const { votes, nodes } = now;
  const count = votes
    ? `${votes.total} of ${votes.expected} votes, ${votes.needed} needed`
    : `${nodes.length - absent.length} of ${nodes.length} nodes`;
  return {
    severity: 'error',
    what: `Not quorate: ${count}. Services that need quorum must not run here.`,
    hint: howToBecomeQuorate(now, absent),
  };
}

function howToBecomeQuorate(now: Snapshot, absent: readonly NodeStatus[]): string {
  const { votes } = now;
  if (isIsolated(now)) return "Repair this node's link first. The other nodes may still be working.";
  if (quarantinedNodes(now).some((id) => id === now.node))
    return 'Repair this node. The other nodes are working.';
  if (now.hungDisks !== undefined) return 'Repair the disk first.';
  if (absent.length === 0)
    return 'All nodes are in the ring: check expected_votes and quorum_votes in corosync.conf.';
  if (nodesWithOtherKey(now).length > 0) return 'Give all nodes the same key first.';
  if (votes?.flags.includes('waitForAll') && votes.total >= votes.needed)
    return `With wait_for_all, all nodes must first be present at the same time. Start ${names(absent)}.`;
  return `Start ${names(absent)}, or check the network between them and this node. If they are permanently lost, run: coterie force`;
}

function names(nodes: readonly NodeStatus[]): string {
  return nodes.map(({ nodeId, name, address }) => `${name ?? `node ${nodeId}`} (${address})`).join(', ');
}
