import type { NodeId } from '@coterie/contract';
import type { NodeSet } from './node-set.js';

/** A connection in one direction. */
type Hop = readonly [from: NodeId, to: NodeId];

/** The maximum number of broken hops that are remembered. */
const MAX_BROKEN_HOPS = 16;
/** The search for a route ends after this many steps. It needs few, unless no route exists. */
const MAX_TRIES = 2000;

type HopTest = (from: NodeId, to: NodeId) => boolean;

/**
 * The route of a new ring, if there is one. Otherwise two members that cannot reach each other, if lost commit tokens
 * have proved that.
 */
export type Choice =
  | { readonly route: readonly NodeId[]; readonly brokenHop?: never }
  | { readonly route?: never; readonly brokenHop?: Hop };

/**
 * Chooses the order in which the tokens of a ring travel. They need only the connections between neighbours, so a ring
 * works with a broken connection whose ends are not neighbours. corosync follows any order, and always creates an
 * ascending one.
 */
export class RouteFinder {
  /** The hops on which commit tokens were lost, oldest first. */
  private broken: readonly Hop[] = [];
  /** The route of this node's last commit token, until it has completed a rotation. */
  private tried: readonly NodeId[] | undefined;

  /**
   * Returns the route of the next ring, which begins at this node. Every second consecutive attempt is ascending,
   * which lets `completed` forget the hops that work again.
   * @param members in ascending order
   * @param taken returns whether a member has received the last commit token
   * @param isReported returns whether a member has reported a hop as broken
   */
  choose(members: NodeSet, taken: (member: NodeId) => boolean, isReported: HopTest = () => false): Choice {
    const { tried } = this;
    this.tried = undefined;
    // Fewer than three members have only one route.
    if (members.length < 3) return { route: members };
    if (tried !== undefined) this.blame(tried, members, taken);
    const reported = members.flatMap((to) =>
      members.filter((from) => isReported(from, to)).map((from): Hop => [from, to]),
    );
    if (reported.length > 0) return this.aroundReported(members, reported, isReported);
    const choice = this.around(members);
    if (choice.route === undefined) return choice;
    this.tried = tried === undefined || isAscending(tried) ? choice.route : members;
    return { route: this.tried };
  }

  /** Called when the last commit token had no time to complete its rotation. */
  interrupted(): void {
    this.tried = undefined;
  }

  /** Called when the commit token has returned, so this route works. */
  completed(route: readonly NodeId[]): void {
    this.tried = undefined;
    if (isAscending(route)) this.broken = [];
  }

  /** Marks the hop to the first member that has not received the commit token as broken. */
  private blame(route: readonly NodeId[], members: NodeSet, taken: (member: NodeId) => boolean): void {
    const place = route.findIndex((id, i) => i > 0 && !taken(id));
    const hop: Hop = place < 0 ? [route.at(-1)!, route[0]!] : [route[place - 1]!, route[place]!];
    // Otherwise the node was dead, and not the connection to it.
    if (hop.every((id) => members.includes(id))) this.remember(hop);
  }

  private aroundReported(members: NodeSet, reported: readonly Hop[], isReported: HopTest): Choice {
    // Joins are multicast and tokens are not, so the lost commit tokens count too.
    const route = findRouteAround(members, (from, to) => isReported(from, to) || this.isBroken(from, to));
    if (route === undefined) {
      this.broken = [];
      return {};
    }
    // Later rings take this route at once. One direction is enough for that, and both would justify an exclusion.
    for (const [from, to] of reported.slice(0, MAX_BROKEN_HOPS))
      if (!this.isBroken(from, to) && !this.isBroken(to, from)) this.remember([from, to]);
    this.tried = route;
    return { route };
  }

  private remember(hop: Hop): void {
    this.broken = [...this.broken, hop].slice(-MAX_BROKEN_HOPS);
  }

  private isBroken(from: NodeId, to: NodeId): boolean {
    return this.broken.some((hop) => hop[0] === from && hop[1] === to);
  }

  private around(members: NodeSet): Choice {
    while (this.broken.length > 0) {
      const route = findRouteAround(members, (from, to) => this.isBroken(from, to));
      if (route !== undefined) return { route };
      const brokenHop = this.broken.find(
        (hop) => this.isBroken(hop[1], hop[0]) && hop.every((id) => members.includes(id)),
      );
      // The next attempt tries the oldest one again.
      this.broken = this.broken.slice(1);
      if (brokenHop !== undefined) return { brokenHop };
    }
    return { route: members };
  }
}

function isAscending(route: readonly NodeId[]): boolean {
  return route.every((id, i) => i === 0 || id > route[i - 1]!);
}

/** Prefers a route that avoids both directions of each broken hop, because usually both are broken. */
function findRouteAround(members: NodeSet, broken: HopTest): readonly NodeId[] | undefined {
  return findRoute(members, (from, to) => broken(from, to) || broken(to, from)) ?? findRoute(members, broken);
}

/** Returns the first route in lexicographic order that begins with the first member and avoids the broken hops. */
function findRoute(members: NodeSet, broken: HopTest): readonly NodeId[] | undefined {
  const route = [members[0]!];
  const left = members.slice(1);
  let tries = 0;
  const extend = (): boolean => {
    const last = route.at(-1)!;
    if (left.length === 0) return !broken(last, route[0]!);
    for (let i = 0; i < left.length && tries < MAX_TRIES; i++) {
      tries++;
      const next = left[i]!;
      if (broken(last, next)) continue;
      route.push(next);
      left.splice(i, 1);
      if (extend()) return true;
      left.splice(i, 0, next);
      route.pop();
    }
    return false;
  };
  return extend() ? route : undefined;
}
