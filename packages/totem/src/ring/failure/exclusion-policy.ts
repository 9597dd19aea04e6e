import type { NodeId } from '@coterie/contract';
import type { Join } from '../../wire/join.js';
import { union, without, type NodeSet } from '../node-set.js';
import { bestClique, dropGreedily } from './clique.js';
import type { FailureContext } from './context.js';
import { votesOf } from './nodelists.js';
import type { Peers } from './peers.js';
import { Preference } from './preference.js';

/** A node to exclude, and the node that stays in its place, because the two cannot reach each other. */
export type Choice = readonly [out: NodeId, stays: NodeId];

type Evidence = 'connectivity' | 'missedJoins' | 'joins' | 'joinPace' | 'failureTimeout';
type Context = FailureContext<Evidence | 'disturbances' | 'excluded'>;

/**
 * Records a join, and excludes one of any two nodes that this node reaches, but that cannot reach each other. Waiting
 * for both would never lead to consensus. All nodes apply the same rule to the same joins.
 */
export function resolveConflicts(r: Context, { systemFrom: from, failed }: Join): void {
  const { membership, peers, joins, connectivity, ports, settings } = r;
  const alive = without(membership.proc, [r.me, ...membership.failed]);
  peers.failed.record(from, new Set(failed));
  if (!alive.includes(from) || !failed.some((id) => areInConflict(peers, from, id) && alive.includes(id)))
    return;
  const now = ports.clock.now();
  joins.conflictSince ??= now;
  const preference = new Preference(r);
  // Other nodes may come from a ring with the majority. They choose at once, and this node adopts their choice.
  if (!preference.isCertain && now - joins.conflictSince < settings.join / 2) return;
  joins.conflictSince = undefined;
  exclude(r, (connectivity.isComplete ? chooseBest : chooseGreedily)(r, alive, preference));
}

/** Chooses without complete reports, as in a ring with corosync nodes. All nodes must apply the same rule. */
function chooseGreedily({ peers }: Context, alive: NodeSet, preference: Preference): Choice[] {
  const conflicts = new Map(
    alive.map((id) => [id, alive.filter((other) => areInConflict(peers, id, other))]),
  );
  const { dropped } = dropGreedily(conflicts, preference, 0);
  return dropped.map((out, i) => [out, without(conflicts.get(out)!, dropped.slice(0, i))[0]!]);
}

/** Chooses the best ring without a link that is known to be broken. A node outside it is excluded once it is in a conflict. */
function chooseBest({ me, peers, connectivity }: Context, alive: NodeSet, preference: Preference): Choice[] {
  const rejects = (by: NodeId, id: NodeId): boolean =>
    by !== id && (peers.hasDeclared(by, id) || lacks(peers, by, id) || connectivity.isBroken(id, by));
  const reached = without(alive, connectivity.unheard).filter((id) => !rejects(id, me) && !rejects(me, id));
  const conflictsOf = (id: NodeId): NodeSet =>
    reached.filter((other) => rejects(id, other) || rejects(other, id));
  const ring = bestClique(new Map(union(reached, [me]).map((id) => [id, conflictsOf(id)])), preference);
  const outside = without(alive, ring);
  return outside.flatMap((out): Choice[] => {
    const other = [...ring, ...outside].find((id) => areInConflict(peers, out, id));
    return other === undefined ? [] : [[out, ring.find((id) => rejects(id, out)) ?? other]];
  });
}

/**
 * Returns whether the two have declared each other failed. If only one has, the other may have crashed, unless it is
 * not in the nodelist there.
 */
function areInConflict(peers: Peers, one: NodeId, other: NodeId): boolean {
  // A node that receives from nobody declares all nodes failed, including itself.
  if (one === other) return false;
  if (lacks(peers, one, other) || lacks(peers, other, one)) return true;
  return peers.hasDeclared(one, other) && peers.hasDeclared(other, one);
}

/** Returns whether the nodelist of `by` lacks node `id`. */
function lacks(peers: Peers, by: NodeId, id: NodeId): boolean {
  return peers.unlisted.get(by)?.includes(id) === true;
}

/**
 * Returns whether it is too early to adopt a member's verdict that node `id` has failed. If that node is still alive,
 * it soon declares the member failed too, and all nodes then make the same choice between the two.
 */
export function isDoubtful(r: Context, id: NodeId, by: NodeId): boolean {
  const { peers, ports, membership } = r;
  if (id === by || membership.failed.includes(id)) return false;
  if (!peers.hasRecentJoin(id, ports.clock.now(), 3 * r.joinPace.maxInterval)) return false;
  return outranks(r, id, by) || !new Preference(r).isCertain || membership.members.includes(id);
}

/**
 * Returns whether the joins that this node has missed confirm a member's verdict that node `id` has failed. The answer
 * of that node may never arrive, and until then the healthy members would disagree.
 */
export function isConfirmed(r: Context, id: NodeId, by: NodeId): boolean {
  const { unreliable } = r.missedJoins;
  if (!unreliable.includes(id) || unreliable.includes(by) || outranks(r, id, by)) return false;
  return r.ports.clock.now() >= r.failureTimeout.formerLeaseEnd;
}

function outranks({ settings }: Context, id: NodeId, other: NodeId): boolean {
  return votesOf(settings, id) > 0 && votesOf(settings, other) === 0;
}

/** Excludes these nodes from the next ring, because they and members do not reach each other. */
export function exclude(r: Context, chosen: readonly Choice[]): void {
  const { membership, disturbances, excluded } = r;
  for (const [out, stays] of chosen) {
    disturbances.declaredFailed(out, stays);
    excluded.recordConflict(out, stays);
  }
  const out = chosen.map(([id]) => id);
  membership.declareFailed(out, 'apart');
  r.transitions.gather('apart');
}
