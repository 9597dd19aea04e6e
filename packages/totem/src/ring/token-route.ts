import type { NodeId } from '@coterie/contract';
import type { NodeSet } from './node-set.js';

/** A connection in one direction. */
type Hop = readonly [from: NodeId, to: NodeId];

/** The most hops to remember. */
const MAX_BROKEN = 16;
/** The most members to try at a place before a route counts as not there. Few are needed, unless there is none. */
const MAX_TRIES = 2000;

/** The route of a new ring, or two of its members that do not reach each other, around which there is no route. */
export type Choice =
  | { readonly route: readonly NodeId[]; readonly apart?: never }
  | { readonly route?: never; readonly apart: Hop };

/**
 * Chooses the order in which the tokens of a ring travel. They need only the connections between neighbours, so a ring with a
 * broken connection works if its two ends are no neighbours. corosync follows any order, and always makes an ascending one.
 */
export class RouteFinder {
  /** Where commit tokens got lost, the latest last. */
  private broken: readonly Hop[] = [];
  /** The route of the last commit token that this node has made, until it comes round. */
  private tried: readonly NodeId[] | undefined;

  /**
   * The route of the next ring, whose first member is this node. Of several attempts in a row every second one is ascending: nodes of
   * Coterie's first release refuse other routes.
   * @param members in ascending order
   * @param taken does this member have the last commit token?
   */
  choose(members: NodeSet, taken: (member: NodeId) => boolean): Choice {
    const { tried } = this;
    this.tried = undefined;
    // Up to two members have one route.
    if (members.length < 3) return { route: members };
    if (tried !== undefined) this.blame(tried, members, taken);
    const choice = this.around(members);
    if (choice.route === undefined) return choice;
    this.tried = tried === undefined || isAscending(tried) ? choice.route : members;
    return { route: this.tried };
  }

  /** The last commit token did not have the time to come round. */
  interrupted(): void {
    this.tried = undefined;
  }

  /** The commit token has come back: this route works. */
  cameRound(route: readonly NodeId[]): void {
    this.tried = undefined;
    if (isAscending(route)) this.broken = [];
  }

  /** The commit token got lost in transit to the first member that does not have it. */
  private blame(route: readonly NodeId[], members: NodeSet, taken: (member: NodeId) => boolean): void {
    const place = route.findIndex((id, i) => i > 0 && !taken(id));
    const hop: Hop = place < 0 ? [route.at(-1)!, route[0]!] : [route[place - 1]!, route[place]!];
    // Otherwise the node was dead, and not the connection to it.
    if (hop.every((id) => members.includes(id))) this.broken = [...this.broken, hop].slice(-MAX_BROKEN);
  }

  private around(members: NodeSet): Choice {
    while (this.broken.length > 0) {
      const { broken } = this;
      const fails = (from: NodeId, to: NodeId) => broken.some((hop) => hop[0] === from && hop[1] === to);
      // Mostly the other direction is broken, too.
      const route =
        findRoute(members, (from, to) => fails(from, to) || fails(to, from)) ?? findRoute(members, fails);
      if (route !== undefined) return { route };
      // The next attempt tries the oldest one again.
      this.broken = broken.slice(1);
      const apart = broken.find((hop) => fails(hop[1], hop[0]) && hop.every((id) => members.includes(id)));
      if (apart !== undefined) return { apart };
    }
    return { route: members };
  }
}

function isAscending(route: readonly NodeId[]): boolean {
  return route.every((id, i) => i === 0 || id > route[i - 1]!);
}

/** The first route in lexicographic order that begins with the first member and avoids what is broken. */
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
