import type { NodeId } from '@coterie/contract';
import type { WireRange } from '../engines/wire-range.js';

/**
 * The wire versions that a node's engine supports. It is `active` if it has taken part until now, so that its state
 * counts.
 */
export interface WireOffer extends WireRange {
  readonly active: boolean;
}

/** The wire version of an engine on a ring. Members that are not among the `speakers` suspend the engine. */
export interface WireAgreement {
  readonly version: number;
  readonly speakers: readonly NodeId[];
}

/**
 * Picks the version that most active engines support; then the one that most engines support; then the one that the
 * node with the lowest id supports; then the latest. All nodes have the same offers, so they pick the same version.
 *
 * @param offers by node, in ascending order; not empty
 */
export function agreeOnWire(offers: ReadonlyMap<NodeId, WireOffer>): WireAgreement {
  // It is enough to compare the largest versions of the nodes: the latest version that a set of nodes has in common
  // is one of them.
  const ends = new Set([...offers.values()].map(({ max }) => max));
  const claims = [...ends].sort((a, b) => b - a).map((version) => claimOf(version, offers));
  const [best] = claims.sort(
    (a, b) => b.active - a.active || b.speakers.length - a.speakers.length || a.speakers[0]! - b.speakers[0]!,
  );
  if (best === undefined) throw new RangeError('nobody offers a version');
  return best;
}

function claimOf(version: number, offers: ReadonlyMap<NodeId, WireOffer>) {
  const found = [...offers].filter(([, { min, max }]) => min <= version && version <= max);
  const active = found.filter(([, offer]) => offer.active).length;
  return { version, active, speakers: found.map(([node]) => node) };
}
