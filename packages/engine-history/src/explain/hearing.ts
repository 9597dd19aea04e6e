import type { NodeId } from '@coterie/sdk';
import type { Witness } from './witness.js';

/** How much of what one node has sent another one has heard. */
export interface Hearing {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly sent: number;
  readonly heard: number;
}

/**
 * Compares the joins that the nodes have sent while they looked for a new ring with those that the others have heard.
 */
export function hearings(witness: Witness): Hearing[] {
  const known = witness.nodes.filter((node) => witness.knows(node));
  return known.flatMap((to) => {
    const counted = joinsOf(witness, to);
    const last = counted.at(-1);
    if (last === undefined) return [];
    const life = { since: witness.of(to, 'start').at(-1)?.at ?? -Infinity, until: last.until };
    return known
      .filter((from) => from !== to)
      .map((from) => {
        const heard = sum(counted.map((joins) => joins.heard[from] ?? 0));
        // A node counts joins only while it looks for a ring. If it heard none, it does not look when the other one
        // does.
        const times = heard === 0 ? [life] : counted;
        const sent = sum(joinsOf(witness, from).map((joins) => joins.sent * shareWithin(times, joins)));
        return { from, to, sent: Math.floor(sent), heard };
      })
      .filter(({ sent }) => sent > 0);
  });
}

/** Has `node` received joins of `sender` that must have been sent between these times? */
export function heardWithin(
  witness: Witness,
  node: NodeId,
  sender: NodeId,
  from: number,
  to: number,
): boolean {
  return joinsOf(witness, node).some(
    ({ since, until, heard }) => since > from && until < to && (heard[sender] ?? 0) > 0,
  );
}

interface Span {
  readonly since: number;
  readonly until: number;
}

/** The joins of a node between two times. */
interface Joins extends Span {
  readonly sent: number;
  readonly heard: Readonly<Record<string, number>>;
}

function joinsOf(witness: Witness, node: NodeId): Joins[] {
  const found: Joins[] = [];
  let since: number | undefined;
  for (const record of witness.noted(node)) {
    if (record.kind === 'ring' || record.kind === 'search') {
      const { at: until, sent, heard } = record;
      found.push({ since: since ?? until, until, sent, heard });
      since = until;
    } else if (record.kind === 'left') since = record.at;
  }
  return found;
}

/** What was sent at other times does not count as lost. */
function shareWithin(times: readonly Span[], { since, until }: Span): number {
  if (until <= since) return times.some((each) => until >= each.since && until <= each.until) ? 1 : 0;
  const common = times.map((each) => Math.min(each.until, until) - Math.max(each.since, since));
  return sum(common.filter((time) => time > 0)) / (until - since);
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}
