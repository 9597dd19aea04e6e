import { describeBug } from '@coterie/observe';
import { value, type ConfigurationFault, type Logger, type NodeId, type ViewChange } from '@coterie/contract';
import { allPresent } from '../engines/engine-custody.js';
import type { RunningEngine } from '../engines/running-engine.js';
import { FIRST_FOREIGN_SERVICE } from '../engines/service-numbers.js';
import { StopNotice } from '../engines/stop-notice.js';
import type { Pending } from '../owners/owner.js';
import { within } from '../plugins/load.js';
import type { EngineOffer } from '../offer.js';

/** The time after the beginning of a stop at which the node leaves its ring. Units have `TimeoutStopSec=100`. */
const STOP_DEADLINE_MS = 97_000;
/** The time that the engines must leave for the owners and the hand-over, and the owners for the hand-over. */
const RESERVED_MS = { afterEngines: 7000, afterOwners: 2000 };

/** All engines of this node. It notifies them of the node's events, and publishes which of them take part. */
export class EngineSet {
  private readonly stopNotice: StopNotice;

  constructor(
    readonly all: readonly RunningEngine[],
    private readonly offer: EngineOffer,
    private readonly log: Logger,
  ) {
    this.stopNotice = new StopNotice(offer);
    offer.nodelist.onReload(() => this.warnOfLostEngines());
  }

  /** The engines that have not failed. */
  private get working(): readonly RunningEngine[] {
    return this.all.filter(({ participation }) => !participation.disabled);
  }

  /** Returns the faults that the engines find in the configuration. */
  check(): readonly ConfigurationFault[] {
    return this.all.flatMap(({ engine, guard }) => guard.runLocal('check', () => engine.check?.() ?? [], []));
  }

  viewChanged(view: ViewChange): void {
    for (const running of this.working) {
      const { participation, followers, guard, engine } = running;
      participation.held.follow(() => {
        if (participation.disabled) return;
        for (const follower of followers) follower.viewChanged?.(view);
        guard.runReplicated('onView', () => engine.onView?.(view), undefined);
      });
    }
  }

  /** Called when a member has reported its disk position outside the agreed order. */
  stored(from: NodeId, service: number, position: number): void {
    const running = this.all.find(({ identity }) => identity.service === service);
    if (running === undefined || running.participation.suspended !== undefined) return;
    const { ring } = this.offer.state.view;
    const report = () => running.participation.keeper?.reported(ring, from, position);
    running.guard.runReplicated('storing the state', report, undefined);
  }

  /** Called when the engines of all members have synchronised. */
  synchronised(): void {
    for (const { followers, guard, engine, identity, participation } of this.working) {
      if (identity.service >= FIRST_FOREIGN_SERVICE)
        this.offer.database.set(`runtime.services.${identity.name}.wire`, value.u32(participation.wire));
      for (const follower of followers) follower.synchronised?.();
      // This engine is notified once it has its state.
      if (participation.backlog !== undefined) continue;
      guard.runReplicated('onSynchronised', () => engine.onSynchronised?.(), undefined);
    }
    this.warnOfLostEngines();
  }

  /** Warns of engines that only replicas which are gone have run. Those may have been killed before they could warn. */
  private warnOfLostEngines(): void {
    const { inventory, state } = this.offer;
    if (state.synchronising || !state.foundQuorate || allPresent(this.offer) !== true) return;
    for (const name of inventory.giveUpAbsent(state.view.ring))
      this.log.warn(`the replicas with the only copy of the state of ${name} are gone`, {
        code: 'COTERIE_W_STATE_LOST',
      });
  }

  /**
   * Lets the engines and then all owners finish the work that needs the ring, and hands over the state. Returns
   * undefined if there is nothing to wait for.
   * @param spentMs how long the stop has already taken
   */
  quiesce(spentMs = 0): Pending {
    const { clock } = this.offer;
    const deadline = clock.now() + STOP_DEADLINE_MS - spentMs;
    const left = (reserved = 0): number => Math.max(0, Math.round(deadline - reserved - clock.now()));
    const handOver = (): Pending => this.handOver(left());
    const drain = (): Pending =>
      this.drainOwners(left(RESERVED_MS.afterOwners))?.then(handOver) ?? handOver();
    return this.endWork(STOP_DEADLINE_MS - RESERVED_MS.afterEngines - spentMs)?.then(drain) ?? drain();
  }

  /** Announces this node's quarantine to the engines. Returns whether they need time, and then calls `done`. */
  evacuate(done: () => void): boolean {
    const waiting = this.working.flatMap(
      ({ engine, guard }) => guard.runLocal('onQuarantine', () => engine.onQuarantine?.(), undefined) ?? [],
    );
    if (waiting.length > 0) void Promise.allSettled(waiting).then(done);
    return waiting.length > 0;
  }

  private drainOwners(limitMs: number): Pending {
    const { owners, timers } = this.offer;
    const draining = owners.drain();
    if (draining === undefined) return undefined;
    return within(limitMs, timers, 'the work of services', draining).catch((error: unknown) => {
      this.log.warn(`the stop has reached its deadline: ${String(error)}`, {
        code: 'COTERIE_E_PLUGIN_TIMEOUT',
      });
      owners.abort();
    });
  }

  private handOver(leftMs: number): Pending {
    const followers = this.working.flatMap((running) => running.followers);
    const waiting = followers.flatMap((follower) => follower.handOver?.(leftMs) ?? []);
    const notify = (): Pending => this.stopNotice.send('leaves');
    if (waiting.length === 0) return notify();
    // The platform may kill this process before the hand-over has ended.
    return Promise.all([...waiting, this.stopNotice.send('handsOver')]).then(notify);
  }

  private endWork(limitMs: number): Pending {
    const busy = this.working.filter(({ engine }) => engine.quiesce !== undefined);
    if (busy.length === 0) return undefined;
    const quiet = busy.map(({ identity, engine, guard }) => {
      const ending = (async () => guard.enclose('quiesce', () => engine.quiesce?.(), false)())();
      return within(limitMs, this.offer.timers, `quiescing ${identity.name}`, ending).catch(
        (error: unknown) => guard.failedLocally('quiesce', error),
      );
    });
    return Promise.all(quiet);
  }

  /** Lets the engines send their last messages. */
  leaving(): void {
    for (const { engine, guard } of this.working) {
      guard.runLocal('leaving', () => engine.leaving?.(), undefined);
    }
  }

  /**
   * Publishes that an engine was suspended, or takes part again. The clients of a suspended one are disconnected,
   * because they would miss events.
   */
  participationChanged({ identity, participation }: RunningEngine): void {
    const { name, service } = identity;
    describeBug(this.offer.database, identity, 'held', participation.obstacle);
    this.offer.stateKeys.update();
    if (participation.suspended === undefined) {
      if (participation.excluded !== undefined) return;
      this.log.info(`${name} takes part again, in version ${participation.wire} of its messages`);
      return;
    }
    const message = `${name} is suspended: ${participation.suspended}`;
    this.log.warn(message, { code: 'COTERIE_W_ENGINE_HELD' });
    this.offer.clientRouter.closeService(service, message);
  }

  /** Returns the state of each engine by name, as JSON values. */
  dump(): Record<string, unknown> {
    return Object.fromEntries(
      this.all.map(({ identity, engine, guard }) => [
        identity.name,
        guard.runLocal('dump', () => engine.dump?.(), undefined) ?? null,
      ]),
    );
  }
}
