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
import { pathFaults, type PathFaults } from './path-faults.js';
import { troubledPaths } from './paths.js';
import type { Subject } from './subject.js';
import type { Finding } from './verdict.js';
import type { Rule, Witness } from './witness.js';

/** In this order: what a node says about itself counts more than what others conclude from its silence. */
const nodeRules = [ended, withdrew, reportedDead, saidGoodbye, crashed, stalled, slowDisk];

/**
 * The rules for changes that neither a node nor the pings explain. Without pings, the joins are the only evidence about
 * the network.
 */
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
 * All faults of an incident, at least one. The first is the cause of the change, or `unknown`.
 * @param own the node whose changes are meant
 * @param subject undefined: nodes have only come
 */
export function diagnose(own: NodeId, witnesses: Witnesses, subject: Subject | undefined): Finding[] {
  const { whole: witness, near, since } = witnesses;
  const key = keyMismatch(since);
  const isolation = subject?.isolation();
  const ofNodes = [...nodeFaults(key, [near, witness]), ...(isolation ? [isolation] : [])];
  const paths = troubledPaths(witness);
  const ofPaths = pathFaults(witness, paths, nodesOf(ofNodes));
  const byJoins = witness.nodes.every((node) =>
    witness.noted(node).every(({ pings }) => pings === undefined),
  );
  const isSound = paths.every(({ trail }) => trail.troubled < 2);
  const otherFault = (among: Witness): Finding | undefined =>
    otherRules(byJoins, isSound)
      .map((rule) => rule(among))
      .find((found) => found !== undefined && (subject?.fits(found) ?? true));
  const { left } = witness.incident.change;
  if (ofNodes.length + ofPaths.findings.length === 0) {
    const found = otherFault(isGrowth(near.incident.change) ? witness : near);
    return [
      found ?? unknown(witness, [...left.filter((node) => !witness.knows(node)), ...ofPaths.unexplained]),
    ];
  }
  const findings = withUnexplained(own, witness, ofNodes, ofPaths);
  if (subject === undefined) return findings;
  const cause =
    (key && left.some((node) => key.nodes.includes(node) || key.nodes.includes(own)) && subject.fits(key)
      ? key
      : undefined) ??
    subject.nodeFault() ??
    isolation ??
    ofPaths.findings.find((found) => subject.fits(found)) ??
    otherFault(subject.witness) ??
    unknown(
      subject.witness,
      left.filter((node) => node !== own),
    );
  return ledBy(cause, findings);
}

/** Puts a finding first, in place of those that say the same. */
export function ledBy(first: Finding, findings: readonly Finding[]): Finding[] {
  const isSame = ({ cause, nodes }: Finding): boolean =>
    (cause === first.cause || (cause === 'unknown' && nodes.length > 0)) &&
    nodes.every((node) => first.nodes.includes(node));
  return [first, ...findings.filter((finding) => !isSame(finding))];
}

/** The findings, and one about the nodes whose going none of them explains. */
function withUnexplained(
  own: NodeId,
  witness: Witness,
  ofNodes: readonly Finding[],
  ofPaths: PathFaults,
): Finding[] {
  const findings = [...ofNodes, ...ofPaths.findings];
  const named = nodesOf(findings);
  // Where joins get lost, the ring also drops sound nodes. Their histories show that nothing else was wrong.
  const dropsOthers = ofPaths.findings.some(({ cause }) => cause !== 'cut');
  const gone = unaccounted(own, witness, named).filter((node) => !dropsOthers || !witness.knows(node));
  const open = [...ofPaths.unexplained, ...gone];
  const rest = open.filter((node) => !nodesOf(ofNodes).includes(node));
  if (rest.length === 0) return findings;
  const silent = unknown(witness, rest);
  const isIsolated = ofNodes.some(({ cause, nodes }) => cause === 'cut' && nodes.includes(own));
  if (!isIsolated || silent.nodes.length === 0) return [...findings, silent];
  const summary = `Without its network, ${witness.name(own)} could not tell the state of ${witness.list(silent.nodes)}.`;
  return [...findings, { ...silent, summary, evidence: [] }];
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
  return healed ? found : undefined;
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
