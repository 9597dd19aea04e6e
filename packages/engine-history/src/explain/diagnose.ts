import type { NodeId } from '@coterie/sdk';
import { isGrowth } from './changes.js';
import { keyMismatch, settingMismatch } from './mismatches.js';
import { mtuTooSmall, packetLoss, partition, retransmissions, tokenTimeout } from './network-faults.js';
import {
  asked,
  crashed,
  ended,
  grown,
  reportedDead,
  saidGoodbye,
  slowDisk,
  stalled,
  withdrew,
} from './node-faults.js';
import { pathFaults } from './path-faults.js';
import { troubledPaths } from './paths.js';
import type { Finding } from './verdict.js';
import type { Rule, Witness } from './witness.js';

/** In this order: what a node says about itself counts more than what others conclude from its silence. */
const nodeRules = [ended, withdrew, reportedDead, saidGoodbye, crashed, stalled, slowDisk];

/** For changes that neither a node nor the pings explain. Without pings, the joins have to tell about the network. */
const otherRules = (byJoins: boolean, isSound: boolean): readonly Rule[] => [
  ...[grown, settingMismatch('nodelist')],
  ...(byJoins ? [healedPartition, partition, packetLoss] : []),
  ...[mtuTooSmall, asked, settingMismatch('transport', 'crypto_cipher', 'crypto_hash', 'token', 'consensus')],
  ...(isSound ? [tokenTimeout] : []),
];

/** The records of an incident. */
export interface Witnesses {
  readonly whole: Witness;
  /** Its last part. */
  readonly near: Witness;
  /** With what has followed: a node that starts with a wrong key changes no ring. */
  readonly since: Witness;
}

/**
 * All faults of an incident, at least one. The first is closest to the change.
 * @param own the node whose changes are meant
 */
export function diagnose(own: NodeId, { whole: witness, near, since }: Witnesses): Finding[] {
  const ofNodes = nodeFaults(keyMismatch(since), [near, witness]);
  const paths = troubledPaths(witness);
  const ofPaths = pathFaults(witness, paths, nodesOf(ofNodes));
  const findings = [...ofNodes, ...ofPaths.findings];
  if (findings.length === 0) {
    const byJoins = witness.nodes.every((node) =>
      witness.noted(node).every(({ pings }) => pings === undefined),
    );
    const rules = otherRules(
      byJoins,
      paths.every(({ trail }) => trail.troubled < 2),
    );
    const subject = isGrowth(near.incident.change) ? witness : near;
    for (const rule of rules) {
      const found = rule(subject);
      if (found !== undefined) return [found];
    }
    const { left } = witness.incident.change;
    return [unknown(witness, [...left.filter((node) => !witness.knows(node)), ...ofPaths.unexplained])];
  }
  const named = nodesOf(findings);
  // Where joins get lost, the ring also drops sound nodes. Their histories show that nothing else was wrong.
  const dropsOthers = ofPaths.findings.some(({ cause }) => cause !== 'cut');
  const gone = unaccounted(own, witness, named).filter((node) => !dropsOthers || !witness.knows(node));
  const open = [...ofPaths.unexplained, ...gone];
  const rest = open.filter((node) => !nodesOf(ofNodes).includes(node));
  return rest.length === 0 ? findings : [...findings, unknown(witness, rest)];
}

/** One fault for each node that has any, by the order of the witnesses and then of the rules. */
function nodeFaults(key: Finding | undefined, witnesses: readonly Witness[]): Finding[] {
  const findings = key === undefined ? [] : [key];
  // If nothing tells whose key is wrong, these nodes may have faults besides.
  const done = new Set(key?.nodes.length === 1 ? key.nodes : []);
  for (const witness of witnesses)
    for (const rule of nodeRules)
      for (const node of witness.nodes) {
        const found = done.has(node) ? undefined : rule(witness, node);
        if (found === undefined) continue;
        done.add(node);
        findings.push(found);
      }
  return findings;
}

/** The nodes that went, and that no finding is about. */
function unaccounted(own: NodeId, witness: Witness, named: readonly NodeId[]): NodeId[] {
  const rings = witness.of(own, 'ring');
  // A node with a fault loses all others. It cannot tell what has become of those that are still away.
  const went = named.includes(own)
    ? witness.nodes.filter((node) => !witness.knows(node) && !rings.at(-1)?.members.includes(node))
    : rings.flatMap(({ left, members }) => left.filter((node) => !members.includes(node)));
  return went.filter((node) => !named.includes(node));
}

/** The joins of the merge arrive, and would make a partition look like packet loss. */
const healedPartition: Rule = (witness) => {
  const found = partition(witness.until(witness.incident.change.at));
  const healed = witness
    .all('ring')
    .some(({ at, joined }) => at > witness.incident.change.at && joined.length > 0);
  return healed && found?.cause === 'cut' ? found : undefined;
};

function nodesOf(findings: readonly Finding[]): NodeId[] {
  return findings.flatMap(({ nodes }) => nodes);
}

function unknown(witness: Witness, silent: readonly NodeId[]): Finding {
  const nodes = [...new Set(silent)].filter((node) => !witness.knows(node)).sort((a, b) => a - b);
  const evidence = retransmissions(witness);
  if (nodes.length === 0) {
    const what = silent.length === 0 ? 'the cause' : `why ${witness.list([...new Set(silent)])} lost contact`;
    return { cause: 'unknown', nodes, summary: `The histories do not show ${what}.`, evidence };
  }
  const gone = witness.all('ring').find(({ left }) => left.some((node) => nodes.includes(node)));
  return {
    cause: 'unknown',
    nodes,
    summary: `${witness.list(nodes)} stopped responding: it crashed, stalled or was partitioned. Its own history shows which.`,
    evidence: [...(gone ? [{ at: gone.at, text: 'the others formed a ring without it' }] : []), ...evidence],
  };
}
