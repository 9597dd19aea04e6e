import type { NodeId } from '@coterie/contract';
import type { NodeSet } from './node-set.js';

/** A connection in one direction. */
type Hop = readonly [from: NodeId, to: NodeId];

/** The most hops to remember. */
const MAX_BROKEN = 16;
/** The most members to try at a place before a way counts as not there. Few are needed, unless there is none. */
const MAX_TRIES = 2000;

/** The way of a new ring, or two of its members that do not reach each other, around which there is no way. */
export type Choice =
  | { readonly way: readonly NodeId[]; readonly apart?: never }
  | { readonly way?: never; readonly apart: Hop };

/**
 * Chooses the order in which the tokens of a ring travel. They need only the connections between neighbours, so a ring with a
 * broken connection works if its two ends are no neighbours. corosync follows any order, and always makes an ascending one.
 */
export class WayFinder {
  /** Where commit tokens got lost, the latest last. */
  private broken: readonly Hop[] = [];
  /** The way of the last commit token that this node has made, until it comes round. */
  private tried: readonly NodeId[] | undefined;

  /**
   * The way of the next ring, whose first member is this node. Of several attempts in a row every second one is ascending: nodes of
   * Coterie's first release refuse other ways.
   * @param members in ascending order
   * @param taken does this member have the last commit token?
   */
  choose(members: NodeSet, taken: (member: NodeId) => boolean): Choice {
    const { tried } = this;
    this.tried = undefined;
    // Up to two members have one way.
    if (members.length < 3) return { way: members };
    if (tried !== undefined) this.blame(tried, members, taken);
    const choice = this.around(members);
    if (choice.way === undefined) return choice;
    this.tried = tried === undefined || isAscending(tried) ? choice.way : members;
    return { way: this.tried };
  }

  /** The last commit token did not have the time to come round. */
  interrupted(): void {
    this.tried = undefined;
  }

  /** The commit token has come back: this way works. */
  cameRound(way: readonly NodeId[]): void {
    this.tried = undefined;
    if (isAscending(way)) this.broken = [];
  }

  /** The commit token got lost on its way to the first member that does not have it. */
  private blame(way: readonly NodeId[], members: NodeSet, taken: (member: NodeId) => boolean): void {
    const place = way.findIndex((id, i) => i > 0 && !taken(id));
    const hop: Hop = place < 0 ? [way.at(-1)!, way[0]!] : [way[place - 1]!, way[place]!];
    // Otherwise the node was dead, and not the connection to it.
    if (hop.every((id) => members.includes(id))) this.broken = [...this.broken, hop].slice(-MAX_BROKEN);
  }

  private around(members: NodeSet): Choice {
    while (this.broken.length > 0) {
      const { broken } = this;
      const fails = (from: NodeId, to: NodeId) => broken.some((hop) => hop[0] === from && hop[1] === to);
      // Mostly the other direction is broken, too.
      const way =
        findWay(members, (from, to) => fails(from, to) || fails(to, from)) ?? findWay(members, fails);
      if (way !== undefined) return { way };
      // The next attempt tries the oldest one again.
      this.broken = broken.slice(1);
      const apart = broken.find((hop) => fails(hop[1], hop[0]) && hop.every((id) => members.includes(id)));
      if (apart !== undefined) return { apart };
    }
    return { way: members };
  }
}

function isAscending(way: readonly NodeId[]): boolean {
  return way.every((id, i) => i === 0 || id > way[i - 1]!);
}

/** The first way in lexicographic order that begins with the first member and avoids what is broken. */
function findWay(
  members: NodeSet,
  broken: (from: NodeId, to: NodeId) => boolean,
): readonly NodeId[] | undefined {
  const way = [members[0]!];
  const left = members.slice(1);
  let tries = 0;
  const extend = (): boolean => {
    const last = way.at(-1)!;
    if (left.length === 0) return !broken(last, way[0]!);
    for (let i = 0; i < left.length && tries < MAX_TRIES; i++) {
      tries++;
      const next = left[i]!;
      if (broken(last, next)) continue;
      way.push(next);
      left.splice(i, 1);
      if (extend()) return true;
      left.splice(i, 0, next);
      way.pop();
    }
    return false;
  };
  return extend() ? way : undefined;
}
