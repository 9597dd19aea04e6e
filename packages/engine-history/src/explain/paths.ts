import type { NodeId } from '@coterie/sdk';
import { Trail, type Span } from './trail.js';
import type { Witness } from './witness.js';

/** How the pings of one node to another fared, while both daemons ran. */
export interface Path {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly trail: Trail;
}

const SECOND = 1000;
/** The marks of a record are not read beyond this length. */
const MAX_LENGTH = 60;

/** The paths that have lost pings for another reason than a daemon that was down, stalled or had another key. */
export function troubledPaths(witness: Witness): Path[] {
  const outages = new Map(witness.nodes.map((node) => [node, outagesOf(witness, node)]));
  return witness.nodes.flatMap((from) => {
    const stalls = witness.of(from, 'stall');
    const noted = witness.noted(from).filter(({ pings }) => typeof pings === 'object' && pings !== null);
    return witness.nodes.flatMap((to) => {
      const pieces = noted.flatMap(({ at, pings }) => {
        const marks = (pings as Readonly<Record<string, unknown>>)[to];
        if (typeof marks !== 'string' || to === from) return [];
        // A daemon takes no samples while it is stalled, so the older ones are older than they seem.
        const resumed = stalls.findLast((stall) => stall.at <= at + SECOND)?.at ?? -Infinity;
        return new Trail([{ end: at, marks: marks.slice(-MAX_LENGTH) }]).without([[-Infinity, resumed]])
          .pieces;
      });
      if (pieces.length === 0) return [];
      const trail = new Trail(pieces).without([...outages.get(to)!, ...strangeness(witness, from, to)]);
      return trail.troubled > 0 ? [{ from, to, trail }] : [];
    });
  });
}

/** When the daemon of a node did not run. */
function outagesOf(witness: Witness, node: NodeId): Span[] {
  const backAfter = (time: number): number =>
    (witness.knows(node)
      ? witness.of(node, 'start').find(({ at }) => at > time)
      : witness.all('ring').find(({ at, joined }) => at > time && joined.includes(node))
    )?.at ?? Infinity;
  const goodbyes = [
    ...witness.of(node, 'end'),
    ...witness.all('goodbye').filter(({ from }) => from === node),
  ];
  return [
    ...goodbyes.map(({ at }): Span => [at, backAfter(at)]),
    ...witness.of(node, 'stall').map(({ at, time }): Span => [at - time - SECOND, at]),
    ...witness.silences(node),
  ];
}

/** When two nodes had not met yet, or had different keys. */
function strangeness(witness: Witness, from: NodeId, to: NodeId): Span[] {
  const rings = witness.of(from, 'ring').filter(({ members }) => members.includes(to));
  const met = (time: number): number => rings.find(({ at }) => at > time)?.at ?? Infinity;
  const keys = witness.of(from, 'link').filter(({ peer, code }) => peer === to && code === 'keyMismatch');
  const before = (time: number): number => rings.findLast(({ at }) => at < time)?.at ?? -Infinity;
  const first = witness.firstMet(from, to);
  return [...keys.map(({ at }): Span => [before(at), met(at)]), [-Infinity, first - 2 * SECOND]];
}
