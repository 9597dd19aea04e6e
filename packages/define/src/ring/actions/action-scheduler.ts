import type { Cluster, NodeId } from '@coterie/contract';
import type { Keyspace } from '../../storage/keyspace.js';
import type { Peers } from '../peers.js';
import type { Batch } from '../tables/batch.js';
import { firstTimerOf, timerWith, type AgreedTimer } from '../../storage/timer-queue.js';
import { dueOn, recordLoss, recordSuccess, recordUnfinished } from '../work/failures.js';
import type { Action } from '../../definition/action.js';
import {
  actionId,
  allLeases,
  failureOf,
  interruptionsOf,
  leasesOf,
  moveTimer,
  setActionId,
  setLeases,
  type Lease,
} from '../../storage/action-rows.js';
import type { Version } from '../../definition/version.js';
import type { ActionRunner } from './action-runner.js';
import type { Attempt } from './attempt.js';
import { LateRenewals, LEASE_MARGIN_MS } from './late-renewals.js';

const LEASE_MS = 40_000;
/** For each member, a node waits this long before it takes more than its share. It exceeds the stagger of `Alarm`. */
const SHARE_WAIT_MS = 150;
const ROOM_POLL_MS = 1000;
/** The limits of the spare leases of one action. See {@link ActionScheduler.maxLeases}. */
const SPARES_PER_SLOT = 3;
const MAX_SPARES = 48;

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
 * For the other nodes, each lease occupies one of the `concurrency` slots. The scheduler writes only to its batch.
 */
export class ActionScheduler {
  /** For each action with a free slot, the time since which this node has seen one. */
  private readonly vacancies = new Map<Action, number>();
  private readonly lateRenewals = new LateRenewals();

  constructor(
    private readonly version: Pick<Version, 'actions' | 'maxAttempts'>,
    private readonly runner: ActionRunner,
    private readonly cluster: Cluster,
    private readonly peers: Peers,
    private readonly leavesToOthers: (action: string) => boolean = () => false,
  ) {}

  due(keyspace: Keyspace, now: number): number {
    let due = this.runner.finished.size > 0 ? 0 : Infinity;
    for (const action of this.version.actions.values()) {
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
    this.lateRenewals.retain(() => allLeases(batch.writes));
    for (const action of this.version.actions.values()) {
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
    const timer =
      leases.length < this.maxLeases(action, leases) && runner.accepts && firstTimerOf(keyspace, action.name);
    if (!timer || this.leavesToOthers(action.name)) return undefined;
    // Under a backlog the first job changes all the time, and the alarm of an idle node must not restart each time.
    const due = Math.max(dueOn(nodeId, keyspace, timer), Math.min(now, this.vacancies.get(action) ?? now));
    if (!runner.hasRoom) return { ...timer, startsAt: Math.max(due, now + ROOM_POLL_MS) };
    const isWorthSharing = runner.isLoadedBy(action) || interruptionsOf(keyspace, timer.id).isolated;
    if (!isWorthSharing) return { ...timer, startsAt: due };
    const nodes = this.peers.codes.filter(({ names }) => names?.includes?.(action.name) ?? true).length;
    const hasShare = leases.filter(({ node }) => node === nodeId).length >= action.concurrency / nodes;
    return { ...timer, startsAt: hasShare ? due + nodes * SHARE_WAIT_MS : due };
  }

  /**
   * A record takes longer than a short job. So a node that holds all slots of such an action leases spare jobs, and its
   * runner starts one whenever a slot becomes free. A lost node would cost a spare job with `maxAttempts: 1` its only attempt.
   */
  private maxLeases(action: Action, leases: readonly Lease[]): number {
    const { name, concurrency } = action;
    const mayHaveSpares =
      this.runner.isShort(action) &&
      this.version.maxAttempts.get(name) !== 1 &&
      leases.every(({ node }) => node === this.cluster.nodeId);
    return concurrency + (mayHaveSpares ? Math.min(MAX_SPARES, SPARES_PER_SLOT * concurrency) : 0);
  }

  private attemptOf({ timer, node, number }: Lease): Attempt | undefined {
    return node === this.cluster.nodeId ? this.runner.attemptOf(timer, number) : undefined;
  }

  private isOtherMember(node: NodeId): boolean {
    return node !== this.cluster.nodeId && this.cluster.view.members.includes(node);
  }

  /** Returns when this node has to renew, change, check or end a lease. */
  private nextChangeOf(lease: Lease): number {
    const { node, expires, mark } = lease;
    if (this.isOtherMember(node)) return this.lateRenewals.nextCheckOf(lease);
    const attempt = this.attemptOf(lease);
    if (attempt === undefined || mark !== this.markOf(lease, attempt)) return 0;
    const mustAbort = mark === 'cancelled' && attempt.phase !== 'revoked' && attempt.phase !== 'ended';
    return mustAbort ? 0 : expires - LEASE_MARGIN_MS;
  }

  /** Returns the mark that a lease of this node should have. */
  private markOf({ mark }: Lease, { phase }: Attempt): Lease['mark'] {
    if (mark === 'cancelled') return mark;
    if (!this.runner.accepts) return 'stopping';
    return phase === 'waiting' ? mark : undefined;
  }

  /** Makes the change that {@link nextChangeOf} has announced. Returns the new lease, or none if it has ended. */
  private change(batch: Batch, lease: Lease, { cancelled }: ActionPlan): Lease[] {
    const { writes, now } = batch;
    if (this.isOtherMember(lease.node) && !this.lateRenewals.check(lease, now)) return [lease];
    const attempt = this.attemptOf(lease);
    if (attempt === undefined) return (recordLoss(batch, lease), []);
    const mark = this.markOf(lease, attempt);
    const expires = now + LEASE_MS;
    if (timerWith(writes, lease.timer) !== undefined) moveTimer(writes, lease.timer, expires);
    if (mark === 'cancelled') cancelled.push(attempt);
    const since = lease.mark === 'waiting' && mark !== 'waiting' ? now : lease.since;
    return [{ ...lease, expires, mark, since }];
  }

  /** Records the outcomes of finished attempts. Returns the leases that remain. */
  private report(batch: Batch, action: Action, leases: Lease[], { reported }: ActionPlan): Lease[] {
    const { writes, now } = batch;
    for (const attempt of this.runner.finished) {
      if (attempt.action !== action || !batch.hasRoom) continue;
      const { timer, id, due } = attempt;
      const outcome = attempt.outcome!;
      const lease = leases.find((each) => each.timer === timer && this.attemptOf(each) === attempt);
      leases = leases.filter((each) => each !== lease);
      reported.push(attempt);
      if (actionId(writes, timer) !== id) continue;
      // A success counts even if another node has taken over, unless the attempt may have noticed that and given up.
      if (outcome.kind === 'completed' && (lease !== undefined || !outcome.hasSignal))
        recordSuccess(batch, this.cluster.nodeId, timer);
      else if (lease === undefined) continue;
      else if ('error' in outcome) recordUnfinished(batch, lease.node, attempt, outcome);
      else if (timerWith(writes, timer) !== undefined) moveTimer(writes, timer, Math.min(due, now));
    }
    return leases;
  }

  /** Adds new leases to the list. */
  private lease(batch: Batch, action: Action, leases: Lease[], { leased, suspects }: ActionPlan): void {
    const { writes, now } = batch;
    const isOnlyChance = this.version.maxAttempts.get(action.name) === 1;
    while (batch.hasRoom) {
      const next = this.next(writes, action, leases, now);
      if (next === undefined || next.startsAt > now) return;
      const { id: timer, due, line } = next;
      // A lease can outlast its expiry. Its job must not hold up the queue meanwhile.
      if (leases.some((lease) => lease.timer === timer)) {
        moveTimer(writes, timer, now + LEASE_MARGIN_MS);
        continue;
      }
      // Another version of the code may have set the timer for a command of this name, which has no id.
      const id = actionId(writes, timer) ?? setActionId(writes, timer, batch.runtime.environment.randomId());
      const failure = failureOf(writes, timer);
      const { count, isolated: isIsolated = false, lost } = interruptionsOf(writes, timer);
      const number = (failure?.attempts ?? 0) + 1;
      const expires = now + LEASE_MS;
      moveTimer(writes, timer, expires);
      const mayWait = isIsolated || leases.length >= action.concurrency;
      const state = mayWait ? ({ mark: 'waiting', since: due } as const) : { since: now };
      leases.push({ timer, node: this.cluster.nodeId, number, expires, ...state });
      const run = number + count;
      leased.push({
        action,
        timer,
        id,
        line,
        due,
        number,
        run,
        isIsolated,
        isOnlyChance,
        mayWait,
        phase: 'waiting',
      });
      if (failure?.lost === true || lost) suspects.push(leased.at(-1)!);
    }
  }
}
