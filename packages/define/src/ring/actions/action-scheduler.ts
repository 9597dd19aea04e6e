import type { Cluster } from '@coterie/contract';
import type { Keyspace } from '../../storage/keyspace.js';
import type { Peers } from '../peers.js';
import type { Batch } from '../tables/batch.js';
import { firstTimerOf, timerWith, type AgreedTimer } from '../../storage/timer-queue.js';
import { dueOn, recordLoss, recordUnfinished } from '../work/failures.js';
import type { Action } from '../../definition/action.js';
import {
  actionId,
  cancelTimer,
  failureOf,
  interruptionsOf,
  leasesOf,
  moveTimer,
  setActionId,
  setLeases,
  type Lease,
} from '../../storage/action-rows.js';
import type { ActionRunner } from './action-runner.js';
import type { Attempt } from './attempt.js';

/** A node renews a lease this long before it expires, so that the renewal can reach the other members. */
const LEASE_MARGIN_MS = 10_000;
/** For each member, a node waits this long before it takes more than its share. It exceeds the stagger of `Alarm`. */
const SHARE_WAIT_MS = 150;
const ROOM_POLL_MS = 1000;

/** What a batch does with actions. This node acts on it only when the record is committed. */
export interface ActionPlan {
  readonly leased: Attempt[];
  /** The attempts whose outcomes are in the record. */
  readonly reported: Attempt[];
  /** The attempts that a command has asked to abort. */
  readonly cancelled: Attempt[];
  /** The attempts in `leased` that follow an attempt whose node was lost. */
  readonly suspects: Attempt[];
}

export function emptyPlan(): ActionPlan {
  return { leased: [], reported: [], cancelled: [], suspects: [] };
}

/**
 * Takes and renews leases on the jobs that are due, records their outcomes, and takes over from nodes that are gone.
 * Each lease occupies one of the `concurrency` slots of its action. The scheduler writes only to its batch.
 */
export class ActionScheduler {
  /** For each action with a free slot, the time since which this node has seen one. */
  private readonly vacancies = new Map<Action, number>();

  constructor(
    private readonly actions: ReadonlyMap<string, Action>,
    private readonly runner: ActionRunner,
    private readonly cluster: Cluster,
    private readonly peers: Peers,
  ) {}

  due(keyspace: Keyspace, now: number): number {
    let due = this.runner.finished.size > 0 ? 0 : Infinity;
    for (const action of this.actions.values()) {
      const leases = leasesOf(keyspace, action.name);
      for (const lease of leases) due = Math.min(due, this.nextChangeOf(lease));
      if (leases.length >= action.concurrency) this.vacancies.delete(action);
      else if (!this.vacancies.has(action)) this.vacancies.set(action, now);
      due = Math.min(due, this.next(keyspace, action, leases, now)?.startsAt ?? Infinity);
    }
    return due;
  }

  run(batch: Batch): ActionPlan {
    const plan = emptyPlan();
    for (const action of this.actions.values()) {
      const before = leasesOf(batch.writes, action.name);
      const leases = this.report(batch, action, before, plan).flatMap((lease) =>
        this.nextChangeOf(lease) <= batch.now && batch.hasRoom ? this.change(batch, lease, plan) : [lease],
      );
      this.lease(batch, action, leases, plan);
      if (leases.length !== before.length || leases.some((lease, at) => lease !== before[at]))
        setLeases(batch.writes, action.name, leases);
    }
    return plan;
  }

  /** Returns the first job of the action, with the time at which this node may take it, if a slot is free. */
  private next(
    keyspace: Keyspace,
    action: Action,
    leases: readonly Lease[],
    now: number,
  ): (AgreedTimer & { readonly startsAt: number }) | undefined {
    const { runner } = this;
    const { nodeId } = this.cluster;
    const timer = leases.length < action.concurrency && runner.accepts && firstTimerOf(keyspace, action.name);
    if (!timer) return undefined;
    // Under a backlog the first job changes all the time, and the alarm of an idle node must not restart each time.
    const due = Math.max(dueOn(nodeId, keyspace, timer), Math.min(now, this.vacancies.get(action) ?? now));
    if (!runner.hasRoom) return { ...timer, startsAt: Math.max(due, now + ROOM_POLL_MS) };
    const isWorthSharing = runner.isLoadedBy(action) || interruptionsOf(keyspace, timer.id).isolated;
    if (!isWorthSharing) return { ...timer, startsAt: due };
    const nodes = this.peers.codes.filter(({ names }) => names?.includes?.(action.name) ?? true).length;
    const hasShare = leases.filter(([, node]) => node === nodeId).length >= action.concurrency / nodes;
    return { ...timer, startsAt: hasShare ? due + nodes * SHARE_WAIT_MS : due };
  }

  private attemptOf([timer, node, number]: Lease): Attempt | undefined {
    return node === this.cluster.nodeId ? this.runner.attemptOf(timer, number) : undefined;
  }

  /** Returns when this node has to renew, change or end a lease. */
  private nextChangeOf(lease: Lease): number {
    const [timer, node, , expires, mark] = lease;
    const { nodeId, view } = this.cluster;
    if (node !== nodeId) return view.members.includes(node) ? expires : 0;
    const attempt = this.attemptOf(lease);
    if (attempt === undefined || (attempt.isAbandoned && timer > 0)) return 0;
    if (mark === undefined && timer > 0 && !this.runner.accepts) return 0;
    return mark === 'cancelled' && attempt.aborted === undefined ? 0 : expires - LEASE_MARGIN_MS;
  }

  /** Makes the change that {@link nextChangeOf} has announced. Returns the new lease, or none if it has ended. */
  private change(batch: Batch, lease: Lease, { cancelled }: ActionPlan): Lease[] {
    const [timer, node, number, , mark = this.runner.accepts ? undefined : 'stopping'] = lease;
    const attempt = this.attemptOf(lease);
    if (attempt === undefined) return (recordLoss(batch, lease), []);
    const expires = batch.now + Math.max(attempt.action.timeout, LEASE_MARGIN_MS) + LEASE_MARGIN_MS;
    if (attempt.isAbandoned) {
      if (timer > 0) recordUnfinished(batch, node, attempt, attempt.aborted!);
      return [[-attempt.timer, node, attempt.run, expires]];
    }
    if (timerWith(batch.writes, timer) !== undefined) moveTimer(batch.writes, timer, expires);
    if (mark === 'cancelled') cancelled.push(attempt);
    return [mark === undefined ? [timer, node, number, expires] : [timer, node, number, expires, mark]];
  }

  /** Records the outcomes of finished attempts. Returns the leases that remain. */
  private report(batch: Batch, action: Action, leases: Lease[], { reported }: ActionPlan): Lease[] {
    const { writes, now } = batch;
    for (const attempt of this.runner.finished) {
      if (attempt.action !== action || !batch.hasRoom) continue;
      const { timer, id, due } = attempt;
      const outcome = attempt.outcome!;
      const lease = leases.find((each) => Math.abs(each[0]) === timer && this.attemptOf(each) === attempt);
      leases = leases.filter((each) => each !== lease);
      reported.push(attempt);
      if (actionId(writes, timer) !== id) continue;
      // A success counts even if the attempt was abandoned, or another node has taken over.
      if (outcome.kind === 'completed') cancelTimer(writes, timer);
      else if (lease?.[0] !== timer) continue;
      else if ('error' in outcome) recordUnfinished(batch, lease[1], attempt, outcome);
      else if (timerWith(writes, timer) !== undefined) moveTimer(writes, timer, Math.min(due, now));
    }
    return leases;
  }

  /** Adds new leases to the list. */
  private lease(batch: Batch, action: Action, leases: Lease[], { leased, suspects }: ActionPlan): void {
    const { writes, now } = batch;
    while (batch.hasRoom) {
      const next = this.next(writes, action, leases, now);
      if (next === undefined || next.startsAt > now || leases.some(([other]) => other === next.id)) return;
      const { id: timer, due, line } = next;
      // Another version of the code may have set the timer for a command of this name, which has no id.
      const id = actionId(writes, timer) ?? setActionId(writes, timer, batch.runtime.environment.randomId());
      const failure = failureOf(writes, timer);
      const { count, isolated = false, lost } = interruptionsOf(writes, timer);
      const number = (failure?.attempts ?? 0) + 1;
      const expires = now + action.timeout + LEASE_MARGIN_MS;
      moveTimer(writes, timer, expires);
      leases.push([timer, this.cluster.nodeId, number, expires]);
      leased.push({ action, timer, id, line, due, number, run: number + count, isIsolated: isolated });
      if (failure?.lost === true || lost) suspects.push(leased.at(-1)!);
    }
  }
}
