import type { NodeId } from '@coterie/contract';
import { MAX_NODES } from '../wire/header.js';
import type { Join } from '../wire/join.js';
import { bestClique, dropGreedily } from './clique.js';
import type { RingContext } from './context.js';
import type { NodeSet } from './node-set.js';
import { union, without } from './node-set.js';
import { Refusals, votesOf } from './nodelists.js';
import { Preference } from './preference.js';

/** A node to exclude, and the node that stays in its place, because the two cannot reach each other. */
export type Choice = readonly [out: NodeId, stays: NodeId];

/**
 * Chooses which nodes to exclude when this node reaches two that cannot reach each other. Waiting for both would never
 * lead to consensus. All nodes apply the same rule to the same joins.
 */
export class ExclusionPolicy {
  readonly refusals = new Refusals();

  /** The failed list of each node's last join in this round. */
  private readonly failedLists = new Map<NodeId, ReadonlySet<NodeId>>();

  /** Since when two nodes are known to have declared each other failed, or undefined without such a conflict. */
  private since: number | undefined;

  /** Resets the state for a new ring. */
  clear(): void {
    this.failedLists.clear();
    this.since = undefined;
  }

  /** Records a join. If its sender is in a conflict with another node of `alive`, returns for how many milliseconds. */
  record({ systemFrom: from, failed }: Join, alive: NodeSet, now: number): number | undefined {
    // Forged node ids must not exhaust the memory.
    if (this.failedLists.size >= MAX_NODES) this.failedLists.clear();
    this.failedLists.set(from, new Set(failed));
    if (!alive.includes(from) || !failed.some((id) => this.areInConflict(from, id) && alive.includes(id)))
      return undefined;
    this.since ??= now;
    return now - this.since;
  }

  hasDeclaredFailures(id: NodeId): boolean {
    return (this.failedLists.get(id)?.size ?? 0) > 0;
  }

  /** Returns the nodes to exclude, so that no two others of `alive` are in a conflict. */
  choose(r: RingContext, alive: NodeSet, preference: Preference): Choice[] {
    this.since = undefined;
    return r.connectivity.isComplete
      ? this.chooseBest(r, alive, preference)
      : this.chooseGreedily(alive, preference);
  }

  /** The rule of 0.1.4. Neighbours that apply different rules exclude each other, so it applies beside such nodes. */
  private chooseGreedily(alive: NodeSet, preference: Preference): Choice[] {
    const conflicts = new Map(
      alive.map((id) => [id, alive.filter((other) => this.areInConflict(id, other))]),
    );
    const { dropped } = dropGreedily(conflicts, preference, 0);
    return dropped.map((out, i) => [out, without(conflicts.get(out)!, dropped.slice(0, i))[0]!]);
  }

  /** The best ring avoids all links that are known to be broken. A node outside it is excluded once it is in a conflict. */
  private chooseBest({ me, connectivity }: RingContext, alive: NodeSet, preference: Preference): Choice[] {
    const rejects = (by: NodeId, id: NodeId): boolean =>
      by !== id && (this.hasDeclared(by, id) || this.refusals.has(id, by) || connectivity.isBroken(id, by));
    const reached = without(alive, connectivity.unheard).filter((id) => !rejects(id, me) && !rejects(me, id));
    const conflictsOf = (id: NodeId): NodeSet =>
      reached.filter((other) => rejects(id, other) || rejects(other, id));
    const ring = bestClique(new Map(union(reached, [me]).map((id) => [id, conflictsOf(id)])), preference);
    const outside = without(alive, ring);
    return outside.flatMap((out): Choice[] => {
      const other = [...ring, ...outside].find((id) => this.areInConflict(out, id));
      return other === undefined ? [] : [[out, ring.find((id) => rejects(id, out)) ?? other]];
    });
  }

  hasDeclared(by: NodeId, id: NodeId): boolean {
    return this.failedLists.get(by)?.has(id) === true;
  }

  /**
   * Returns whether the two have declared each other failed. If only one has, the other may have crashed, unless it is
   * not in the nodelist there.
   */
  private areInConflict(one: NodeId, other: NodeId): boolean {
    // A node that receives from nobody declares all nodes failed, including itself.
    if (one === other) return false;
    if (this.refusals.has(one, other) || this.refusals.has(other, one)) return true;
    return this.hasDeclared(one, other) && this.hasDeclared(other, one);
  }
}

/** Excludes one of any two nodes that this node reaches, but that cannot reach each other. */
export function resolveConflicts(r: RingContext, join: Join): void {
  const { membership, exclusions, ports, settings } = r;
  const alive = without(membership.proc, [r.me, ...membership.failed]);
  const conflictMs = exclusions.record(join, alive, ports.clock.now());
  if (conflictMs === undefined) return;
  const preference = new Preference(r);
  // Other nodes may come from a ring with the majority. They choose at once, and this node adopts their choice.
  if (preference.isCertain || conflictMs >= settings.join / 2)
    exclude(r, exclusions.choose(r, alive, preference));
}

/**
 * Returns whether it is too early to adopt a member's verdict that node `id` has failed. If that node is still alive,
 * it soon declares the member failed too, and all nodes then make the same choice between the two.
 */
export function isDoubtful(r: RingContext, id: NodeId, by: NodeId): boolean {
  const { disturbances, ports, membership } = r;
  if (id === by || membership.failed.includes(id)) return false;
  if (!disturbances.hasRecentJoin(id, ports.clock.now(), 3 * r.joinPace.maxInterval)) return false;
  return outranks(r, id, by) || !new Preference(r).isCertain || membership.members.includes(id);
}

/**
 * Returns whether the joins that this node has missed confirm a member's verdict that node `id` has failed. The answer
 * of that node may never arrive, and until then the healthy members would disagree.
 */
export function isConfirmed(r: RingContext, id: NodeId, by: NodeId): boolean {
  const { unreliable } = r.missedJoins;
  if (!unreliable.includes(id) || unreliable.includes(by) || outranks(r, id, by)) return false;
  return r.ports.clock.now() >= r.failureTimeout.formerLeaseEnd;
}

function outranks({ settings }: RingContext, id: NodeId, other: NodeId): boolean {
  return votesOf(settings, id) > 0 && votesOf(settings, other) === 0;
}

/** Excludes these nodes from the next ring, because they and members do not reach each other. */
export function exclude(r: RingContext, chosen: readonly Choice[]): void {
  const { membership, disturbances, excluded, ports, settings } = r;
  for (const [out, stays] of chosen) {
    disturbances.declaredFailed(out, stays, ports.clock.now(), settings.token);
    excluded.recordConflict(out, stays);
  }
  const out = chosen.map(([id]) => id);
  membership.failed = union(membership.failed, out);
  r.transitions.gather('apart');
}
