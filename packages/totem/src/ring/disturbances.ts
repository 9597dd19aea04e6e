import type { NodeId } from '@coterie/contract';
import { MAX_NODES } from '../wire/header.js';

/** Token timeouts until a node that was left out is retried: at first, and at most. */
const FIRST_WAIT = 4;
const MAX_WAIT = 16;

/** A node that this one hears, although the ring had to leave it out. */
interface Apart {
  /** How many rings in a row have left it out. */
  readonly rings: number;
  /** Until then it does not end the ring, milliseconds of the clock. */
  readonly until: number;
}

/**
 * Limits how often other nodes can end this ring. A node that is heard but never joins (a broken link, a forger) must not keep
 * the members from their work.
 */
export class Disturbances {
  /** When each node ended the ring last, milliseconds of the clock. */
  private readonly last = new Map<NodeId, number>();
  /** The node that has ended the last ring. */
  private disturber: NodeId | undefined;
  /** When the last join of each node came, milliseconds of the clock. */
  private readonly joined = new Map<NodeId, number>();
  /** Nodes that were heard here while a member declared them failed, in this round, and that member. */
  private readonly leftOut = new Map<NodeId, NodeId>();
  private apart = new Map<NodeId, Apart>();

  /** May `from` end the ring now? It may do so once in each `interval`, in milliseconds. */
  allow(from: NodeId, now: number, interval: number): boolean {
    const last = this.last.get(from);
    if (last !== undefined && now - last < interval) return false;
    note(this.last, from, now);
    this.disturber = from;
    return true;
  }

  /** A join has come; `leaving`: it says goodbye. */
  heard(from: NodeId, now: number, leaving: boolean): void {
    if (leaving) this.joined.delete(from);
    else note(this.joined, from, now);
  }

  /** Has a join of this node come in the last milliseconds? */
  isHeard(id: NodeId, now: number, within: number): boolean {
    return now - (this.joined.get(id) ?? -Infinity) < within;
  }

  /**
   * The member `by` says that this node has failed. It repeats its joins, so if it had crashed, none would have come for longer
   * than half a token timeout.
   */
  declaredFailed(id: NodeId, by: NodeId, now: number, token: number): void {
    if (this.isHeard(id, now, token / 2)) this.leftOut.set(id, by);
  }

  /**
   * There is a new ring. This node does not end it for those that are left out: the member that did not hear them begins as soon
   * as it does. Until then every attempt costs a token timeout, so there are fewer and fewer.
   * @param refused nodes that a nodelist keeps out, with the token timeouts that they wait
   * @returns those that the ring before did not leave out, with the members that declared them failed
   */
  ringFormed(
    members: readonly NodeId[],
    now: number,
    token: number,
    refused: ReadonlyMap<NodeId, number>,
  ): readonly (readonly [id: NodeId, by: NodeId])[] {
    // The attempt took longer than the interval of `allow`, so the node's next packet would end this ring at once.
    if (this.disturber !== undefined && !members.includes(this.disturber))
      note(this.last, this.disturber, now);
    this.disturber = undefined;
    const before = this.apart;
    const leftOut = [...this.leftOut].filter(([id]) => !members.includes(id) && !refused.has(id));
    this.apart = new Map();
    this.leftOut.clear();
    for (const [id] of leftOut) {
      const rings = (before.get(id)?.rings ?? 0) + 1;
      const wait = Math.min(FIRST_WAIT * 2 ** (rings - 1), MAX_WAIT);
      this.apart.set(id, { rings, until: now + wait * token });
    }
    for (const [id, wait] of refused) this.apart.set(id, { rings: 0, until: now + wait * token });
    return leftOut.filter(([id]) => !before.has(id));
  }

  /** Does this node have to wait until the ring is formed anew for it? */
  waits(from: NodeId, now: number): boolean {
    return now < (this.apart.get(from)?.until ?? -Infinity);
  }
}

/** Nodes that do not exist must not fill the memory. */
function note(times: Map<NodeId, number>, id: NodeId, now: number): void {
  if (times.size >= MAX_NODES) times.clear();
  times.set(id, now);
}
