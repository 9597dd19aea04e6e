import type { NodeHistory } from '@coterie/sdk/history';
import { NONE, alignClocks, changesOf, incidentOf } from './changes.js';
import { keyMismatch, settingMismatch } from './mismatches.js';
import { mtuTooSmall, packetLoss, partition, retransmissions, tokenTimeout } from './network-faults.js';
import { asked, crashed, ended, grown, saidGoodbye, slowDisk, stalled, withdrew } from './node-faults.js';
import { causes, type Finding, type Verdict } from './verdict.js';
import { Witness, type Rule } from './witness.js';

/** In this order: what a node says about itself counts more than what others conclude from its silence. */
const rules: readonly Rule[] = [
  ...[keyMismatch, ended, withdrew, saidGoodbye, crashed, stalled, slowDisk, grown],
  ...[settingMismatch('nodelist'), partition, packetLoss, mtuTooSmall, asked],
  ...[settingMismatch('transport', 'crypto_cipher', 'crypto_hash', 'token', 'consensus'), tokenTimeout],
];

/**
 * Why the membership changed: the pure function from what the nodes have recorded to a verdict.
 * @param own the node whose changes are meant
 * @param ring the change that made this ring; the last one if undefined
 * @returns undefined if there is no such change
 */
export function explain(
  own: NodeHistory,
  others: readonly NodeHistory[] = [],
  ring?: string,
): Verdict | undefined {
  const incident = incidentOf(changesOf(own), ring);
  if (incident === undefined) return undefined;
  const witness = new Witness(alignClocks(own, others), incident);
  const finding = diagnose(witness);
  const { change, changes, first } = incident;
  return {
    ...finding,
    title: titleOf(witness),
    change,
    changes,
    first,
    advice: causes[finding.cause],
  };
}

function titleOf(witness: Witness): string {
  const { ring, members, left, joined, quorate } = witness.incident.change;
  const quorum = quorate === undefined ? '' : quorate ? ', quorate' : ', not quorate';
  if (ring === NONE) return `the ring of ${witness.list(left)} broke, and no new ring has formed`;
  // Who was away for a moment only has left and joined.
  const gone = left.filter((node) => !members.includes(node));
  const come = joined.filter((node) => !left.includes(node));
  const news = [
    ...(gone.length > 0 ? [`${witness.list(gone)} left the ring`] : []),
    ...(come.length > 0 ? [`${witness.list(come)} joined the ring`] : []),
  ];
  const what = news.length > 0 ? news.join(', ') : 'the same members formed a new ring';
  return `${what} (ring ${ring}: ${witness.list(members)}${quorum})`;
}

function diagnose(witness: Witness): Finding {
  for (const rule of rules) {
    const found = rule(witness);
    if (found !== undefined) return found;
  }
  const { left, at } = witness.incident.change;
  const nodes = left.filter((node) => !witness.knows(node));
  const evidence = retransmissions(witness);
  if (nodes.length === 0)
    return { cause: 'unknown', nodes, summary: 'The histories do not show the cause.', evidence };
  return {
    cause: 'unknown',
    nodes,
    summary: `${witness.list(nodes)} stopped responding: it crashed, stalled or was partitioned. Its own history shows which.`,
    evidence: [{ at, text: 'the others formed a ring without it' }, ...evidence],
  };
}
