import type { NodeId } from '@coterie/contract';
import { MAX_NODES } from '../wire/header.js';

/** The initial and the maximum backoff before an excluded node is retried, in token timeouts. */
const MIN_BACKOFF_TIMEOUTS = 4;
const MAX_BACKOFF_TIMEOUTS = 16;

/** A node whose packets arrive here, although the ring had to exclude it. */
interface Backoff {
  /** How many consecutive rings have excluded it. */
  readonly rings: number;
  /** Until this time its packets do not start a membership round. */
  readonly until: number;
  /** The member that does not reach it. Undefined if a nodelist excludes it. */
  readonly by?: NodeId;
  /** Whether a packet of it has arrived on this ring. */
  isHeard?: boolean;
}

/**
 * Limits how often other nodes can start a membership round. A node whose packets arrive but which never joins, because
 * of a broken link or forgery, must not keep the members from their work.
 */
export class Disturbances {
  /** When each node last started a membership round. */
  private readonly last = new Map<NodeId, number>();
  /** The node that started the last membership round. */
  private disturber: NodeId | undefined;
  /** When the last join of each node arrived. */
  private readonly joined = new Map<NodeId, number>();
  /**
   * Maps each node that a member declared failed in this round, while its packets still arrived here, to that member.
   */
  private readonly declaredFailedBy = new Map<NodeId, NodeId>();
  private backoffs = new Map<NodeId, Backoff>();

  /** Returns whether `from` may start a membership round now. It may do so once per `interval`, in milliseconds. */
  allow(from: NodeId, now: number, interval: number): boolean {
    const last = this.last.get(from);
    if (last !== undefined && now - last < interval) return false;
    note(this.last, from, now);
    this.disturber = from;
    return true;
  }

  /** Records a join. `leaving` is true for a LEAVE. */
  record(from: NodeId, now: number, leaving: boolean): void {
    if (leaving) this.joined.delete(from);
    else note(this.joined, from, now);
  }

  /** Returns whether a join of this node has arrived in the last `within` milliseconds. */
  hasRecentJoin(id: NodeId, now: number, within: number): boolean {
    return now - (this.joined.get(id) ?? -Infinity) < within;
  }

  /**
   * Records that the member `by` has declared node `id` failed. A live node repeats its joins, so only one that was
   * silent for half a token timeout may have crashed.
   */
  declaredFailed(id: NodeId, by: NodeId, now: number, token: number): void {
    if (this.hasRecentJoin(id, now, token / 2)) this.declaredFailedBy.set(id, by);
  }

  /** Records that node `id`, which this node reaches, and the member `by` do not hear each other. */
  unreachable(id: NodeId, by: NodeId): void {
    this.declaredFailedBy.set(id, by);
  }

  /**
   * Call this before {@link ringFormed} if the round has changed nothing. Excluded nodes that took no part in it keep
   * their backoff, or they would interrupt the ring in turn.
   */
  renewBackoffs(): void {
    for (const [id, { by, isHeard }] of this.backoffs)
      if (by !== undefined && isHeard && !this.declaredFailedBy.has(id)) this.declaredFailedBy.set(id, by);
  }

  /**
   * Called for a new ring. This node starts no round for the excluded nodes: the member that could not reach them
   * starts one as soon as it can. Until then each attempt costs a token timeout, so the attempts back off.
   * @param refused nodes that a nodelist excludes, with their backoff in token timeouts
   * @returns the newly excluded nodes, with the members that declared them failed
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
    const before = this.backoffs;
    const declaredFailedBy = [...this.declaredFailedBy].filter(
      ([id]) => !members.includes(id) && !refused.has(id),
    );
    this.backoffs = new Map();
    this.declaredFailedBy.clear();
    for (const [id, by] of declaredFailedBy) {
      const rings = (before.get(id)?.rings ?? 0) + 1;
      const wait = Math.min(MIN_BACKOFF_TIMEOUTS * 2 ** (rings - 1), MAX_BACKOFF_TIMEOUTS);
      this.backoffs.set(id, { rings, until: now + wait * token, by });
    }
    for (const [id, wait] of refused) this.backoffs.set(id, { rings: 0, until: now + wait * token });
    return declaredFailedBy.filter(([id]) => !before.has(id));
  }

  /** Records a packet. Returns whether its sender is still in its backoff, and cannot start a membership round. */
  waits(from: NodeId, now: number): boolean {
    const backoff = this.backoffs.get(from);
    if (backoff === undefined) return false;
    backoff.isHeard = true;
    return now < backoff.until;
  }
}

/** Forged node ids must not exhaust the memory. */
function note(times: Map<NodeId, number>, id: NodeId, now: number): void {
  if (times.size >= MAX_NODES) times.clear();
  times.set(id, now);
}
