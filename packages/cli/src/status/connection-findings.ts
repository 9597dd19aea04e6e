import type { Finding } from '@coterie/cli-kit';
import { oneWarning } from '../one-finding.js';
import { isMember } from './link-findings.js';
import type { Snapshot } from './snapshot.js';

/** Finds pairs of nodes that do not hear each other, or of which one does not hear the other. */
export function connectionFindings(now: Snapshot): Finding[] {
  const pairs = now.broken
    .map(({ from, to }) => [Math.min(from, to), Math.max(from, to)] as const)
    .filter(([one, other], i, all) => all.findIndex((pair) => pair[0] === one && pair[1] === other) === i);
  return pairs.flatMap(([one, other]) => {
    const outside = [one, other].find((id) => !isMember(now, id));
    if (outside === undefined && isNamed(now, one, other)) return [];
    return oneWarning(
      `${whoHearsWhom(now, one, other, outside)}.`,
      'Check the firewalls, the switches and the cables between these two nodes, in both directions.',
    );
  });
}

/** Nodes that are not in the ring because a member does not reach them. */
export function nodesApart(now: Snapshot): number[] {
  return now.broken.flatMap(({ from, to }) => [from, to]).filter((id) => !isMember(now, id));
}

function whoHearsWhom({ broken }: Snapshot, one: number, other: number, outside: number | undefined): string {
  if (outside !== undefined)
    return `Nodes ${one} and ${other} cannot reach each other, so node ${outside} is not in the ring`;
  const detour = 'messages are relayed by other nodes';
  const found = broken.filter(({ from, to }) => [from, to].every((id) => id === one || id === other));
  const [{ from, to }] = found as [(typeof found)[number]];
  return found.length > 1
    ? `Nodes ${one} and ${other} cannot reach each other: their ${detour}`
    : `Node ${to} receives nothing from node ${from}: the ${detour}`;
}

/** Does a finding about this node's links name the pair, with the reason? */
function isNamed({ node, links }: Snapshot, one: number, other: number): boolean {
  return links.some(
    ({ peer, up }) => !up && ((node === one && peer === other) || (node === other && peer === one)),
  );
}
