import { isReady, type Look, type View } from './protocol.js';

/**
 * Returns why these nodes could not serve on their own, or undefined if they could. Only ready nodes count, because a
 * node can have a vote long before it has the state. Neither a tie-breaker nor `last_man_standing` is relied on.
 * @param own the node that is to stop, if its daemon has ever answered
 * @param isOnTrial see {@link engineThatNeeds}
 */
export function shortfallOf(
  others: readonly Look[],
  own: View | undefined,
  isOnTrial: boolean,
): string | undefined {
  const ready = readyAmong(others);
  const disks = others.flatMap(({ view }) =>
    view?.hasBadDisk ? `, and the disk of node ${view.node} hangs or is read-only` : [],
  );
  const ofRings = ready.map(({ ring }) => {
    const views = ready.filter((view) => view.ring === ring);
    return shortfallIn(views) ?? (own && engineThatNeeds(own, views, isOnTrial));
  });
  return ofRings.includes(undefined)
    ? undefined
    : `${ofRings[0] ?? 'no other node is ready'}${disks.join('')}`;
}

/** Returns the nodes that could take over the work of another one. */
export function readyAmong(looks: readonly Look[]): View[] {
  return looks.flatMap((look) => (isReady(look) && !look.view!.hasBadDisk ? look.view! : []));
}

/**
 * Returns which engine would stop without this node although the ring keeps quorum, as a reason. An engine has voters
 * of its own, and docs/reference/recovery.md has the rules.
 * @param isOnTrial lets an engine stop that only this node runs, because it could otherwise never be taken back
 */
export function engineThatNeeds(own: View, ready: readonly View[], isOnTrial: boolean): string | undefined {
  const isLenient = typeof own.votes === 'object' && own.votes.isLenient;
  const engines: View['voters'] = Object.assign({}, ...[own, ...ready].map(({ voters }) => voters));
  for (const [name, voters] of Object.entries(engines)) {
    if (!voters.includes(own.node) || (isOnTrial && voters.length === 1)) continue;
    const needed = Math.floor(voters.length / 2) + 1;
    const inRing = voters.filter((node) => node !== own.node && own.members.includes(node)).length;
    const left = ready.filter(
      (view) => voters.includes(view.node) && Object.hasOwn(view.voters, name),
    ).length;
    const reliesOnQuorum = isLenient && inRing < needed && left > 0;
    const hasStoppedAlready = !isLenient && inRing + 1 < needed;
    if (left < needed && !reliesOnQuorum && !hasStoppedAlready)
      return `the engine ${name} needs ${needed} of its voters (${voters.join(', ')}), and the other ready nodes have ${left}`;
  }
  return undefined;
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
