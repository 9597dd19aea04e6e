import { describeBug } from '@coterie/observe';
import {
  Clients,
  Cluster,
  CoterieError,
  Counters,
  Logger,
  Refusals,
  Timers,
  type Config,
  type Engine,
  type EngineOptions,
  type Injectable,
  type Timer,
} from '@coterie/contract';
import { engineIdentity, EngineSettings } from '@coterie/contract/host';
import { INVARIANT } from '@coterie/contract/internal';
import { FIRST_FREE_SERVICE } from '../engines/service-numbers.js';
import type { EngineOffer } from '../offer.js';
import { hasOldSdk, OLDEST_RELEASE, TOO_OLD } from '../oldest-release.js';
import type { PluginOwner } from '../owners/owner.js';
import type { PluginContainer } from '../plugins/container.js';
import { Callers } from '../engines/callers.js';
import { EngineCluster } from '../engines/engine-cluster.js';
import { EngineTimers } from '../engines/engine-timers.js';
import { Guard, TOO_LARGE, type Failure } from '../engines/guard.js';
import { closeFollowers, type RunningEngine } from '../engines/running-engine.js';
import { Participation } from '../engines/participation.js';
import type { RingFollower } from '../engines/ring-follower.js';
import type { WireRange } from '../engines/wire-range.js';
import { START_TIMEOUT, STOP_TIMEOUT, within } from '../plugins/load.js';
import { ringPorts } from './ring-ports.js';

/** The default of `handlerTimeout`: far beyond the token timeout, and within systemd's `WatchdogSec`. */
const HANDLER_TIMEOUT_MS = 10_000;
/** An engine is disabled after this many restarts within this period. */
const MAX_RESTARTS = 3;
const RESTART_PERIOD_MS = 60_000;
const LOAD_RETRY_MS = 1000;
const CAUSES: Readonly<Record<Failure, string>> = {
  threw: 'threw',
  looped: 'exceeded its timeout',
  violated: `has found an invariant of replication violated (${INVARIANT})`,
  outgrown: `has found that its data does not fit into this node (${TOO_LARGE})`,
};
/** The load errors after which the node runs without the engine. */
const UNLOADED: Readonly<Record<string, Participation['unloaded']>> = {
  COTERIE_E_STATE_FOREIGN: 'foreign',
  COTERIE_E_STATE_IO: 'unreadable',
  [TOO_LARGE]: 'unreadable',
};

/**
 * Creates the instances of one engine, one at a time, according to its `FailurePolicy`. Each instance has its own
 * ports, which end with it.
 */
export class EngineHost {
  private readonly identity: EngineOptions;
  private readonly guard: Guard;
  private running: RunningEngine | undefined;
  /** The owner of the last instance. */
  private owner: PluginOwner | undefined;
  /** The ports of the last instance that follow the ring. */
  private followers: readonly RingFollower[] = [];
  /** The times of the recent restarts. */
  private restarts: readonly number[] = [];
  private loadRetry: Timer | undefined;

  /** @param range the wire versions that the engine supports */
  constructor(
    private readonly type: Injectable<Engine>,
    private readonly plugin: {
      readonly name: string;
      readonly container: PluginContainer;
      readonly guard: Guard;
      readonly settings: Config;
    },
    private readonly offer: EngineOffer,
    private readonly range: WireRange | undefined,
  ) {
    const identity = engineIdentity(type);
    if (identity === undefined) throw new TypeError(`${type.name} has no @ServiceEngine`);
    this.identity = identity;
    this.guard = Guard.named(
      identity.name,
      offer,
      (where, failure, cause = `${where} ${CAUSES[failure]}`) =>
        this.running && this.suspect(this.running, cause, failure),
      (failure) => describeBug(offer.database, identity, 'failure', failure),
    );
    if (identity.service < FIRST_FREE_SERVICE || offer.supervisor === undefined) return;
    this.guard.supervise(offer.supervisor, {
      name: identity.name,
      plugin: plugin.name,
      handlerTimeout: identity.handlerTimeout ?? HANDLER_TIMEOUT_MS,
      failed: (where, error, isProven) => this.uncaught(where, error, isProven),
      terminated: (error) => {
        this.guard.log.error(String(error.stack));
        // With the policy `stop` the failure gets another code, so that the node is not restarted.
        const stopped = new CoterieError('COTERIE_E_ENGINE_FAILED', `${identity.name}: ${error.message}`);
        offer.fail(identity.onFailure === 'stop' ? stopped : error);
      },
    });
  }

  /** Creates the first instance. Returns undefined if the configuration does not enable the engine. */
  open(): RunningEngine | undefined {
    const { identity, guard, offer } = this;
    const banned = offer.supervisor?.banned?.(identity.name);
    if (banned !== undefined) return this.ban(banned, 'warn', 'COTERIE_W_ENGINE_HELD');
    const participation = new Participation(this.range);
    // A constructor must send nothing, because the configuration may turn out not to enable this engine.
    participation.suspended = 'it is being constructed';
    const engine = this.build(participation);
    participation.suspended = undefined;
    if (engine.active === false) {
      guard.log.debug('the configuration does not use this engine');
      offer.counters.forget(identity.name);
      this.end();
      return undefined;
    }
    if (participation.custodian !== undefined && hasOldSdk(participation.custodian)) {
      this.end();
      return this.ban(`its SDK is too old; upgrade that SDK to ${OLDEST_RELEASE} first`, 'error', TOO_OLD);
    }
    const { onFailure: policy = 'continue', handlerTimeout: _, ...own } = identity;
    this.running = { identity: own, engine, guard, participation, policy, followers: this.followers };
    this.install(this.running);
    return this.running;
  }

  /**
   * Loads the instance's files. Returns false if it is suspended, in which case a new instance starts once they can be
   * loaded.
   */
  async load(running: RunningEngine): Promise<boolean> {
    try {
      for (const follower of running.followers) await follower.loadStore?.();
      return true;
    } catch (error) {
      if (!this.awaitFiles(running, error)) throw error;
      void this.owner?.end('its files cannot be loaded');
      await closeFollowers(running);
      return false;
    }
  }

  /** Ends the timers and listeners of the instance. */
  end(): void {
    this.loadRetry?.stop();
    for (const follower of this.followers) follower.end?.();
  }

  /** Reports that the node runs without this engine, whose files stay unopened. */
  private ban(why: string, level: 'warn' | 'error', code: string): undefined {
    const { identity, guard, offer } = this;
    guard.log[level](`${identity.name} is suspended: ${why}`, { code });
    describeBug(offer.database, identity, 'held', why);
    offer.inventory.banned.set(identity.name, why);
  }

  /** What a service opens in a call of the engine inherits the engine's async context, so that alone is no proof. */
  private uncaught(where: string, error: unknown, isProven: boolean): void {
    const suspects = isProven
      ? []
      : [...(this.owner?.providers ?? [])].filter(({ guard }) => guard.isSupervised);
    if (suspects.length === 0) return this.guard.failedReplicated(where, error, false);
    const names = [...new Set(suspects.map(({ name }) => name))].join(' or ');
    this.guard.failedLocally(`${where}, or a service of ${names} that it has called,`, error);
  }

  /**
   * Handles a failure of the engine, whose state may now differ from that of the other members. One that has `looped`
   * was interrupted, and cannot continue.
   */
  private suspect(running: RunningEngine, cause: string, failure: Failure): void {
    const { identity, policy, participation } = running;
    if ((policy === 'continue' && failure === 'threw') || participation.disabled) return;
    // The policy does not apply here: a new instance or process would have no more memory.
    if (failure === 'outgrown') return this.disable(running, cause);
    if (policy === 'stop')
      return this.offer.fail(new CoterieError('COTERIE_E_ENGINE_FAILED', `${identity.name}: ${cause}`));
    // A new instance would not know what this one has found, and might replace the files.
    if (policy !== 'restart' || failure === 'violated') return this.disable(running, cause);
    const now = this.offer.clock.now();
    const lately = this.restarts.filter((at) => now - at < RESTART_PERIOD_MS);
    if (lately.length >= MAX_RESTARTS)
      return this.disable(running, `${cause}, after ${MAX_RESTARTS} restarts within a minute`);
    this.restarts = [...lately, now];
    this.offer.counters.at(`stats.${identity.name}.restarts`).value++;
    this.restart(running, cause);
  }

  private restart(running: RunningEngine, cause: string): void {
    if (running.participation.disabled) return;
    this.retire(running, `${cause}, so it is started again`);
    this.later(() => this.stop(running).then(() => this.startAgain(running)));
  }

  /** Returns false if waiting cannot resolve this error. */
  private awaitFiles(running: RunningEngine, error: unknown): boolean {
    const { participation } = running;
    const kind = error instanceof CoterieError ? UNLOADED[error.code] : undefined;
    if (kind === undefined) return false;
    // The text may differ at each attempt.
    if (kind !== participation.unloaded) {
      const { message, code } = error as CoterieError;
      participation.unloaded = kind;
      this.guard.log.error(message, { code });
      this.retire(running, message);
    }
    // The memory does not grow while the process runs.
    if ((error as CoterieError).code === TOO_LARGE) return true;
    this.loadRetry ??= this.offer.timers.timer(() => void this.probe(running));
    if (!this.offer.state.leaving) this.loadRetry.start(LOAD_RETRY_MS);
    return true;
  }

  private async probe(running: RunningEngine): Promise<void> {
    try {
      for (const follower of running.followers) await follower.probeStore?.();
    } catch (error) {
      if (this.awaitFiles(running, error)) return;
    }
    await this.startAgain(running);
  }

  private disable(running: RunningEngine, reason: string): void {
    this.retire(running, reason);
    this.later(() => {
      this.offer.gather();
      return this.stop(running);
    });
  }

  /** Retires the instance. The other engines continue without it. */
  private retire(running: RunningEngine, reason: string): void {
    this.offer.disable(running, reason);
    this.end();
  }

  /**
   * Defers a step to the next turn of the event loop, because the ring may still be delivering a message, or the engine
   * may still be running.
   */
  private later(step: () => Promise<void>): void {
    this.offer.timers.timer(() => void step()).start(0);
  }

  /** Starts another instance of a retired engine. If it cannot be started, the engine stays disabled. */
  private async startAgain(running: RunningEngine): Promise<void> {
    const { offer, identity, guard } = this;
    if (offer.state.leaving) return;
    const old = running.engine;
    try {
      this.renew(running);
      if (!(await this.load(running))) return offer.gather();
      const started = Promise.resolve(guard.enclose('start', () => running.engine.start?.(), false)());
      await within(START_TIMEOUT, offer.timers, `starting engine ${identity.name}`, started);
    } catch (error) {
      guard.failedLocally('starting again', error);
      this.retire(running, `it could not be started again: ${String(error)}`);
      offer.gather();
      // The new instance may have opened something before it failed.
      await (running.engine === old ? this.owner?.end('its constructor has failed') : this.stop(running));
      return;
    }
    if (offer.state.leaving) return this.stop(running);
    running.participation.disabled = false;
    offer.gather();
  }

  private async stop(running: RunningEngine): Promise<void> {
    const { identity, engine, guard } = running;
    const owner = this.owner!;
    const draining = owner.drain(running.participation.suspended ?? 'it is stopping');
    const stopping = (async () => owner.run('stop', () => engine.stop?.()))().finally(() =>
      closeFollowers(running),
    );
    await within(STOP_TIMEOUT, this.offer.timers, `stopping engine ${identity.name}`, stopping).catch(
      (error: unknown) => guard.failedLocally('stop', error),
    );
    if (draining !== undefined) await draining;
    owner.release();
  }

  /**
   * Replaces an instance that has ended. The new one is suspended, as the old one was.
   * @throws CoterieError COTERIE_E_INJECT_*, and whatever the constructor throws
   */
  private renew(running: RunningEngine): void {
    const participation = new Participation(this.range);
    participation.disabled = true;
    participation.suspended = running.participation.suspended;
    running.engine = this.build(participation);
    running.participation = participation;
    running.followers = this.followers;
    this.install(running);
  }

  private build(participation: Participation): Engine {
    const { identity, offer, guard } = this;
    const { state, engineRouter, shutdown } = offer;
    const owner = (this.owner = offer.owners.open(identity.name, this.plugin.guard, guard));
    const cluster = new EngineCluster(identity, participation, state, engineRouter, shutdown, owner);
    const timers = new EngineTimers(offer.timers, guard);
    const incomplete = (is: boolean) => this.incomplete(is);
    const instance = {
      ...{ ...offer, identity, cluster, participation, guard, timers, incomplete },
      showParticipation: () => offer.participationChanged(this.running!),
      restart: (reason: string) => this.restart(this.running!, reason),
    };
    const { ports, followers } = ringPorts(instance);
    const shown = () => offer.stateKeys.update();
    this.followers = [cluster, timers, ...followers, { viewChanged: shown, synchronised: shown }];
    const clients = offer.clientRouter.clients(identity);
    if (identity.service >= FIRST_FREE_SERVICE) participation.callers = new Callers(state.nodeId, clients);
    const own = new Map<symbol, unknown>([
      [Cluster, cluster],
      [Clients, clients],
      [EngineSettings, this.plugin.settings],
      [Logger, guard.log],
      [Counters, offer.counters.of(identity.name)],
      [Refusals, offer.refusals.of(identity.name)],
      [Timers, timers],
      ...ports,
    ]);
    const engine = this.plugin.container.construct(this.type, own, owner);
    if (engine.active !== false) engine.sync?.connect?.(cluster);
    return engine;
  }

  /** Called with true when the engine will get its state later than the others, and with false when it has it. */
  private incomplete(is: boolean): void {
    const { running, identity, guard, offer } = this;
    if (running === undefined) return;
    describeBug(offer.database, identity, 'held', running.participation.obstacle);
    offer.stateKeys.update();
    if (is) {
      offer.clientRouter.closeServed(identity.service, `${identity.name} gets the state of other members`);
      return;
    }
    // If the node that had the state has gone, the members have only exchanged what they had before.
    const { kind = 'writable', reason = '' } = running.participation.verdict ?? {};
    guard.log.info(
      kind === 'writable' ? 'has the state of the other members' : `has ended the transfer, and ${reason}`,
    );
    guard.runReplicated('onSynchronised', () => running.engine.onSynchronised?.(), undefined);
    offer.clientRouter.resume();
  }

  private install(running: RunningEngine): void {
    this.offer.engineRouter.add(running);
    this.offer.clientRouter.add(running);
  }
}
