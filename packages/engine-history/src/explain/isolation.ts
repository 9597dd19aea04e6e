import type { NodeId } from '@coterie/sdk';
import type { HistoryRecord, NodeHistory } from '@coterie/sdk/history';
import { linkText } from './record-text.js';
import { ofKind } from './records.js';
import type { Finding } from './verdict.js';
import type { Witness } from './witness.js';

/** Milliseconds by which the record of a lost interface may precede or follow the change that it has caused. */
const NOTICED = 10_000;
/** The peer in a record about a node's own end of a link. */
const OWN_END: NodeId = 0;

/**
 * Finds that a node has lost its own end of every link, as when its cable is pulled. That needs no other history.
 * @param broke when the ring last had its token
 */
export function isolated(
  witness: Witness,
  { node, records }: NodeHistory,
  broke: number,
): Finding | undefined {
  const start = records.findLast(({ kind, at }) => kind === 'start' && at <= broke)?.at ?? -Infinity;
  const end = witness.incident.change.at + NOTICED;
  const changes = ofKind(records, 'link').filter(({ at }) => at >= start && at <= end);
  // A link that still works has records too, because it has lost its peers.
  const links = new Set(changes.map(({ link }) => link));
  const down = new Map<number, HistoryRecord<'link'>>();
  for (const change of changes.filter(({ peer }) => peer === OWN_END)) {
    if (change.at > broke && down.size === links.size) break;
    if (change.down) down.set(change.link, change);
    else down.delete(change.link);
  }
  const lost = [...down.values()];
  if (down.size < links.size || lost.every(({ at }) => at < broke - NOTICED)) return undefined;
  const who = witness.name(node);
  return {
    cause: 'cut',
    nodes: [node],
    summary: `${who} lost its network: its own ${lost.length === 1 ? 'interface' : 'interfaces'} went down. Its daemon kept running.`,
    evidence: lost.map((link) => ({ at: link.at, text: `${who}: ${linkText(link, who)}` })),
  };
}
