import { isReady, type Look, type View } from './protocol.js';

/**
 * Returns why these nodes could not serve on their own, or undefined if they could. Only ready nodes count, because a
 * node can have a vote long before it has the state. Neither a tie-breaker nor `last_man_standing` is relied on.
 */
export function shortfallOf(others: readonly Look[]): string | undefined {
  const ready = others.filter(isReady).map(({ view }) => view!);
  if (ready.length === 0) return 'no other node is ready';
  const ofRings = ready.map(({ ring }) => shortfallIn(ready.filter((view) => view.ring === ring)));
  return ofRings.includes(undefined) ? undefined : ofRings[0];
}

function shortfallIn(views: readonly View[]): string | undefined {
  if (views.every(({ votes }) => votes === 'all')) return undefined;
  const counts = views.flatMap(({ votes }) => (typeof votes === 'object' ? [votes] : []));
  if (counts.length < views.length) return 'the quorum provider counts no votes';
  const device = Math.min(...counts.map((votes) => votes.device));
  const present = counts.reduce((sum, { own }) => sum + own, device);
  const needed = Math.max(...counts.map((votes) => votes.needed));
  if (present >= needed) return undefined;
  return `the other ready nodes have ${present} of the ${needed} votes that quorum needs`;
}
