import type { Cluster } from '@coterie/contract';
import type { Keyspace } from '../../storage/keyspace.js';
import type { Batch } from '../tables/batch.js';
import { firstTimerOf, type AgreedTimer } from '../../storage/timer-queue.js';
import { dueOn, recordFailure } from '../work/failures.js';
import type { Action } from '../../definition/action.js';
import {
  actionId,
  cancelTimer,
  failureOf,
  leasesOf,
  moveTimer,
  setActionId,
  setLeases,
  type Lease,
} from '../../storage/action-rows.js';
import type { ActionRunner, Attempt } from './action-runner.js';

/** How much longer than the action's timeout a lease lasts, so that the result can reach the other members. */
const LEASE_MARGIN_MS = 10_000;

/** What a batch does with actions. This node acts on it only when the record is committed. */
export interface ActionPlan {
  readonly leased: Attempt[];
  /** The attempts whose results are in the record. */
  readonly reported: Attempt[];
  /** The attempts in `leased` that follow an attempt whose node was lost. */
  readonly suspects: Attempt[];
}

/**
 * Takes leases on the actions that are due, records their results, and takes over from nodes that are gone. It changes
 * only its batch.
 */
export class ActionScheduler {
  constructor(
    private readonly actions: ReadonlyMap<string, Action>,
    private readonly runner: ActionRunner,
    private readonly cluster: Cluster,
  ) {}

  due(keyspace: Keyspace): number {
    if (this.runner.finished.size > 0) return 0;
    let due = Infinity;
    for (const { name, concurrency } of this.actions.values()) {
      const leases = leasesOf(keyspace, name);
      for (const lease of leases) due = Math.min(due, this.endOf(lease));
      if (leases.length < concurrency && this.runner.accepts)
        due = Math.min(due, this.next(keyspace, name)?.due ?? Infinity);
    }
    return due;
  }

  run(batch: Batch): ActionPlan {
    const plan: ActionPlan = { leased: [], reported: [], suspects: [] };
    for (const action of this.actions.values()) {
      const before = leasesOf(batch.writes, action.name);
      const kept = this.release(batch, this.report(batch, action, before, plan));
      const leases = kept.concat(this.lease(batch, action, kept, plan));
      if (kept.length < before.length || leases.length > kept.length)
        setLeases(batch.writes, action.name, leases);
    }
    return plan;
  }

  /** The action's first timer, with the time at which it is due on this node. */
  private next(keyspace: Keyspace, name: string): AgreedTimer | undefined {
    const timer = firstTimerOf(keyspace, name);
    return timer && { ...timer, due: dueOn(this.cluster.nodeId, keyspace, timer) };
  }

  /** When a lease ends. Returns 0 if its node has left, or has restarted since. */
  private endOf([timer, node, attempt, expires]: Lease): number {
    const { nodeId, view } = this.cluster;
    return (node === nodeId ? this.runner.holds(timer, attempt) : view.members.includes(node)) ? expires : 0;
  }

  /** Records the results of finished attempts. Returns the leases that remain. */
  private report(batch: Batch, action: Action, leases: Lease[], { reported }: ActionPlan): Lease[] {
    for (const attempt of this.runner.finished) {
      if (attempt.action !== action || !batch.hasRoom) continue;
      const { timer, number, id, error, terminal } = attempt;
      const lease = leases.find(
        (each) => each[0] === timer && each[1] === this.cluster.nodeId && each[2] === number,
      );
      leases = leases.filter((each) => each !== lease);
      reported.push(attempt);
      if (actionId(batch.writes, timer) !== id) continue;
      // A success counts even if another node has taken over.
      if (error === undefined) cancelTimer(batch.writes, timer);
      else if (lease !== undefined) recordFailure(batch, { timer, number, node: lease[1], error, terminal });
    }
    return leases;
  }

  /** Records a failure for each lease that has ended. Returns the leases that remain. */
  private release(batch: Batch, leases: readonly Lease[]): Lease[] {
    return leases.filter((lease) => {
      if (this.endOf(lease) > batch.now || !batch.hasRoom) return true;
      const [timer, node, number] = lease;
      recordFailure(batch, {
        timer,
        number,
        node,
        error: `node ${node} has not reported its result`,
        lost: true,
      });
      return false;
    });
  }

  /** Returns the new leases. */
  private lease(
    batch: Batch,
    action: Action,
    held: readonly Lease[],
    { leased, suspects }: ActionPlan,
  ): Lease[] {
    const { writes, now } = batch;
    const leases: Lease[] = [];
    while (held.length + leases.length < action.concurrency && batch.hasRoom && this.runner.accepts) {
      const { id: timer = 0, due = Infinity, line = '' } = this.next(writes, action.name) ?? {};
      if (due > now || held.some(([other]) => other === timer)) break;
      // Another version of the code may have set the timer for a command of this name, which has no id.
      const id = actionId(writes, timer) ?? setActionId(writes, timer, batch.runtime.environment.randomId());
      const failure = failureOf(writes, timer);
      const number = (failure?.attempts ?? 0) + 1;
      const expires = now + action.timeout + LEASE_MARGIN_MS;
      moveTimer(writes, timer, expires);
      leases.push([timer, this.cluster.nodeId, number, expires]);
      leased.push({ action, timer, number, id, line });
      if (failure?.lost === true) suspects.push(leased.at(-1)!);
    }
    return leases;
  }
}
