import {
  Clients,
  Cluster,
  Counters,
  Logger,
  Timers,
  type Engine,
  type EngineOptions,
  type Injectable,
} from '@coterie/sdk';
import { engineIdentity } from '@coterie/sdk/host';
import { describeParticipation } from '../engines/services.js';
import type { EngineOffer } from './offer.js';
import type { PluginContainer } from '../plugins/container.js';
import { EngineCluster } from '../engines/engine-cluster.js';
import { EngineTimers } from '../engines/engine-timers.js';
import { Guard } from '../engines/guard.js';
import { runningEngine, type RunningEngine } from '../engines/running-engine.js';
import { Participation } from '../engines/participation.js';
import type { RingFollower } from '../engines/ring-follower.js';
import type { WireRange } from '../engines/wire-range.js';
import { ringPorts } from './ring-ports.js';

/** Makes the instances of one engine, one at a time. Each has ports of its own, which end with it. */
export class EngineHost {
  private readonly identity: EngineOptions;
  private readonly guard: Guard;
  private running: RunningEngine | undefined;
  /** The ports of the last instance that follow the ring. */
  private followers: readonly RingFollower[] = [];
  /** Ends the ports of the instance. */
  private endPorts: () => void = () => undefined;

  /** @param range the versions of its messages that the engine speaks */
  constructor(
    private readonly type: Injectable<Engine>,
    private readonly container: PluginContainer,
    private readonly offer: EngineOffer,
    private readonly range: WireRange | undefined,
  ) {
    const identity = engineIdentity(type);
    if (identity === undefined) throw new TypeError(`${type.name} has no @ServiceEngine`);
    this.identity = identity;
    const { logs, counters } = offer;
    const counter = (what: string) => counters.at(`stats.${identity.name}.${what}`);
    this.guard = new Guard(
      logs(identity.name),
      counter('failures'),
      counter('slow_handlers'),
      (where) => this.running && offer.suspect(this.running, where),
    );
  }

  /** Makes the first instance. Undefined: the configuration does not want the engine. */
  open(): RunningEngine | undefined {
    const { identity, guard, offer } = this;
    const participation = new Participation(this.range);
    // A constructor sends nothing: the configuration may turn out not to want this engine.
    participation.suspended = 'it is being constructed';
    const engine = this.build(participation);
    participation.suspended = undefined;
    if (engine.active === false) {
      guard.log.debug('the configuration does not use this engine');
      offer.counters.forget(identity.name);
      this.end();
      return undefined;
    }
    this.running = runningEngine(identity, engine, guard, participation, this.followers);
    this.install(this.running);
    return this.running;
  }

  /** Ends the timers and listeners of the instance. */
  end(): void {
    this.endPorts();
  }

  /**
   * Replaces an instance that has ended. The new one is suspended, as the old one was.
   * @throws CoterieError COTERIE_E_INJECT_*, and whatever the constructor throws
   */
  renew(): void {
    const { running } = this;
    if (running === undefined) return;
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
    const cluster = new EngineCluster(identity, participation, state, engineRouter, shutdown);
    const timers = new EngineTimers(offer.timers, guard);
    const { ports, followers } = ringPorts({
      identity,
      cluster,
      participation,
      guard,
      timers,
      offer,
      incomplete: (is) => this.incomplete(is),
    });
    const shown = () => offer.stateKeys.update();
    this.followers = [...followers, { viewChanged: shown, synchronised: shown }];
    this.endPorts = () => {
      cluster.end();
      timers.end();
      for (const follower of followers) follower.end?.();
    };
    const engine = this.container.construct(
      this.type,
      new Map<symbol, unknown>([
        [Cluster, cluster],
        [Clients, offer.clientRouter.clients(identity)],
        [Logger, guard.log],
        [Counters, offer.counters.of(identity.name)],
        [Timers, timers],
        ...ports,
      ]),
    );
    if (engine.active !== false) engine.sync?.connect?.(cluster);
    return engine;
  }

  /** The engine gets its state later than the others, or has it now. */
  private incomplete(is: boolean): void {
    const { running, identity, guard, offer } = this;
    if (running === undefined) return;
    describeParticipation(offer.database, identity, running.participation);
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
