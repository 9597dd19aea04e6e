import type { NodeId } from '@coterie/sdk';
import type { NodeHistory } from '@coterie/sdk/history';
import type { Change } from './changes.js';
import { ofKind } from './records.js';
import type { Finding } from './verdict.js';
import type { Witness } from './witness.js';

/** Adds the quarantines that have caused or followed the change. They explain a LEAVE, but not an earlier eviction. */
export function withQuarantines(own: NodeHistory, witness: Witness, findings: readonly Finding[]): Finding[] {
  const { change } = witness.incident;
  const suspects = new Set([...change.left, own.node, ...quarantinedOutside(own, change)]);
  const sick = [...suspects].flatMap((node) => quarantineOf(node, own, witness) ?? []);
  if (sick.length === 0) return [...findings];
  const named = sick.flatMap(({ nodes }) => nodes);
  const rest = findings.filter(({ cause, nodes }) => {
    if (cause === 'unknown' && named.includes(own.node)) return false;
    return !['goodbye', 'unknown'].includes(cause) || nodes.some((node) => !named.includes(node));
  });
  const isExplained = rest[0] === findings[0] && rest[0]?.nodes.some((node) => named.includes(node));
  return isExplained ? [...rest, ...sick] : [...sick, ...rest];
}

/** The nodes quarantined around a new ring of the same members, which an evicted node causes when it fails to return. */
function quarantinedOutside({ records }: NodeHistory, change: Change): NodeId[] {
  if (change.left.length + change.joined.length > 0) return [];
  const from = records.findLast(({ kind, at }) => kind === 'ring' && at < change.at)?.at ?? -Infinity;
  const to = records.find(({ kind, at }) => kind === 'ring' && at > change.at)?.at ?? Infinity;
  return ofKind(records, 'asked')
    .filter(({ at }) => at >= from && at < to)
    .flatMap(({ quarantined }) => (typeof quarantined === 'number' ? quarantined : []));
}

/** Looks between the node's last ring before the change, and its return. */
function quarantineOf(node: NodeId, { records }: NodeHistory, witness: Witness): Finding | undefined {
  const { change } = witness.incident;
  const rings = ofKind(records, 'ring').filter(({ members }) => members.length > 1 && members.includes(node));
  const from = rings.findLast(({ at }) => at < change.at)?.at ?? -Infinity;
  const to = rings.find(({ at }) => at >= change.at)?.at ?? Infinity;
  const found = ofKind(records, 'asked').find(
    ({ quarantined, at }) => quarantined === node && at >= from && at <= to,
  );
  if (found === undefined) return undefined;
  const summary = `${witness.name(node)} was quarantined, because it kept stalling the ring.`;
  return { cause: 'sick', nodes: [node], summary, evidence: [{ at: found.at, text: found.why }] };
}
