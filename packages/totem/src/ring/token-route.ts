import type { NodeId } from '@coterie/contract';
import type { NodeSet } from './node-set.js';

/** A connection in one direction. */
type Hop = readonly [from: NodeId, to: NodeId];

/** The maximum number of broken hops that are remembered. */
const MAX_BROKEN_HOPS = 16;
/** The search for a route ends after this many steps. It needs few, unless no route exists. */
const MAX_TRIES = 2000;

/** The route of a new ring, or two members that cannot reach each other, if no route avoids their connection. */
export type Choice =
  | { readonly route: readonly NodeId[]; readonly brokenHop?: never }
  | { readonly route?: never; readonly brokenHop: Hop };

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
   * because nodes of Coterie's first release refuse other routes.
   * @param members in ascending order
   * @param taken returns whether a member has received the last commit token
   */
  choose(members: NodeSet, taken: (member: NodeId) => boolean): Choice {
    const { tried } = this;
    this.tried = undefined;
    // Fewer than three members have only one route.
    if (members.length < 3) return { route: members };
    if (tried !== undefined) this.blame(tried, members, taken);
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
    if (hop.every((id) => members.includes(id))) this.broken = [...this.broken, hop].slice(-MAX_BROKEN_HOPS);
  }

  private around(members: NodeSet): Choice {
    while (this.broken.length > 0) {
      const { broken } = this;
      const fails = (from: NodeId, to: NodeId) => broken.some((hop) => hop[0] === from && hop[1] === to);
      // Usually the other direction is broken too.
      const route =
        findRoute(members, (from, to) => fails(from, to) || fails(to, from)) ?? findRoute(members, fails);
      if (route !== undefined) return { route };
      // The next attempt tries the oldest one again.
      this.broken = broken.slice(1);
      const brokenHop = broken.find(
        (hop) => fails(hop[1], hop[0]) && hop.every((id) => members.includes(id)),
      );
      if (brokenHop !== undefined) return { brokenHop };
    }
    return { route: members };
  }
}

function isAscending(route: readonly NodeId[]): boolean {
  return route.every((id, i) => i === 0 || id > route[i - 1]!);
}

/** Returns the first route in lexicographic order that begins with the first member and avoids the broken hops. */
function findRoute(
  members: NodeSet,
  broken: (from: NodeId, to: NodeId) => boolean,
): readonly NodeId[] | undefined {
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
