import type { NodeId } from '@coterie/contract';
import { MAX_NODES } from '../wire/header.js';
import type { Join } from '../wire/join.js';
import type { RingContext } from './context.js';
import type { NodeSet } from './node-set.js';
import { union, without } from './node-set.js';
import { Refusals, votesOf } from './nodelists.js';
import { Preference } from './preference.js';

/** A node to exclude, and one that stays although the two do not reach each other. */
export type Choice = readonly [out: NodeId, stays: NodeId];

/**
 * Chooses which nodes to exclude when nodes that this one hears do not reach each other. If it waited for all of them, they would
 * never agree. All nodes apply the same rule to the same joins.
 */
export class ExclusionPolicy {
  readonly refusals = new Refusals();

  /** The failed list of each node's last join in this round. */
  private readonly failedLists = new Map<NodeId, ReadonlySet<NodeId>>();

  /** Since when two nodes are known to have declared each other failed, in milliseconds of the clock. Undefined without such a conflict. */
  private since: number | undefined;

  /** There is a new ring. */
  clear(): void {
    this.failedLists.clear();
    this.since = undefined;
  }

  /** Notes a join. @returns for how many milliseconds two of the nodes that are `alive` have been apart, if its sender is one of them */
  heard({ systemFrom: from, failed }: Join, alive: NodeSet, now: number): number | undefined {
    // Nodes that do not exist must not fill the memory.
    if (this.failedLists.size >= MAX_NODES) this.failedLists.clear();
    this.failedLists.set(from, new Set(failed));
    if (!alive.includes(from) || !failed.some((id) => this.apart(from, id) && alive.includes(id)))
      return undefined;
    this.since ??= now;
    return now - this.since;
  }

  hasDeclaredFailures(id: NodeId): boolean {
    return (this.failedLists.get(id)?.size ?? 0) > 0;
  }

  /** Returns the nodes to exclude, so that all others of `alive` reach each other. A greedy choice keeps them few. */
  choose(alive: NodeSet, preference: Preference): Choice[] {
    this.since = undefined;
    const broken = new Map(alive.map((id) => [id, alive.filter((other) => this.apart(id, other))]));
    const unlisted = (id: NodeId, others: NodeSet): number =>
      Number(others.some((by) => this.refusals.has(id, by)));
    const chosen: Choice[] = [];
    for (;;) {
      const [worst] = [...broken]
        .filter(([, others]) => others.length > 0)
        .sort(([a, ofA], [b, ofB]) =>
          preference.compare(a, b, ofB.length - ofA.length || unlisted(b, ofB) - unlisted(a, ofA)),
        );
      if (worst === undefined) return chosen;
      const [out, others] = worst;
      chosen.push([out, others[0]!]);
      broken.delete(out);
      for (const id of others)
        broken.set(
          id,
          broken.get(id)!.filter((other) => other !== out),
        );
    }
  }

  /** Returns whether the two have declared each other failed. If only one has, the other may have crashed, unless it is not in the nodelist there. */
  private apart(one: NodeId, other: NodeId): boolean {
    // A node that hears nobody says that all have failed, and itself, too.
    if (one === other) return false;
    if (this.refusals.has(one, other) || this.refusals.has(other, one)) return true;
    return this.failedLists.get(one)?.has(other) === true && this.failedLists.get(other)?.has(one) === true;
  }
}

/** If two nodes that this one hears do not reach each other, the next ring has one of them. */
export function resolveConflicts(r: RingContext, join: Join): void {
  const { membership, exclusions, ports, settings } = r;
  const alive = without(membership.proc, [r.me, ...membership.failed]);
  const apart = exclusions.heard(join, alive, ports.clock.now());
  if (apart === undefined) return;
  const preference = new Preference(r);
  // Others may come from a ring with the majority. They choose at once, and this node hears whom they keep.
  if (preference.isCertain || apart >= settings.join / 2) exclude(r, exclusions.choose(alive, preference));
}

/**
 * Returns whether it is too early to adopt a member's verdict that this node has failed. If the node is still heard, it soon declares the member failed too, and
 * then all choose between the two in the same way.
 */
export function isDoubtful(r: RingContext, id: NodeId, by: NodeId): boolean {
  const { disturbances, ports, membership } = r;
  if (id === by || membership.failed.includes(id)) return false;
  if (!disturbances.isHeard(id, ports.clock.now(), 3 * r.joinPace.longest)) return false;
  const outranks = votesOf(r.settings, id) > 0 && votesOf(r.settings, by) === 0;
  return outranks || !new Preference(r).isCertain || membership.members.includes(id);
}

/** Excludes these nodes from the next ring, because they and members do not reach each other. */
export function exclude(r: RingContext, chosen: readonly Choice[]): void {
  const { membership, disturbances, excluded, ports, settings } = r;
  for (const [out, stays] of chosen) {
    disturbances.declaredFailed(out, stays, ports.clock.now(), settings.token);
    excluded.apart(out, stays);
  }
  const out = chosen.map(([id]) => id);
  membership.failed = union(membership.failed, out);
  r.transitions.gather('apart');
}
