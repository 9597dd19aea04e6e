import type { Configuration } from '@coterie/config';
import {
  ConnectionKeys,
  CounterRegistry,
  MemoryDatabase,
  Monitor,
  NodeObservations,
  watchDisk,
} from '@coterie/observe';
import {
  DurableStores,
  PeerCredentials,
  Votes,
  type GatherRequest,
  type Logger,
  type NodeEvent,
} from '@coterie/sdk';
import {
  createTotem,
  describeReason,
  type Configuration as RingConfiguration,
  type Totem,
} from '@coterie/totem';
import { describeServices } from '../engines/services.js';
import { followTiming } from './live-timing.js';
import { ClusterState } from '../engines/cluster-state.js';
import { HandlerWatch } from '../engines/handler-watch.js';
import type { ExecutivePorts, RingObserver } from '../executive-ports.js';
import { StreamServer } from '../ipc/stream-server.js';
import type { LoadedPlugin } from '../plugins/plugin-package.js';
import { LocalClientRouter } from '../routing/client-router.js';
import { EngineRouter } from '../routing/engine-router.js';
import { ProgressWatch } from '../sync/progress-watch.js';
import { StableMessages } from '../sync/stable-messages.js';
import { Synchronisation, type SynchronisationEvents } from '../sync/synchronise.js';
import { Composition } from './composition.js';
import type { EngineEvents, PluginOffer } from './offer.js';
import { EngineSet } from './engine-set.js';
import type { EngineOutbox } from '../engines/engine-outbox.js';
import { onDemand, StateKeys } from '../engines/state-keys.js';
import { TokenKeys } from '../sync/token-keys.js';

/** Share of the token timeout that a handler of an engine may take. */
const HANDLER_SHARE = 0.1;
const FORCE_GATHER = 'runtime.force_gather';

/** What the parts of a node report to the executive, or ask it. The first call comes after the node was started. */
export interface NodeEvents extends EngineEvents {
  /** The configuration that is in force. */
  configuration(): Configuration;
  /** A program has changed the timing of the ring. */
  retuned(configuration: Configuration): void;
  ringChanged(change: RingConfiguration): void;
  tokenForwarded(): void;
  /** This node has missed a message that older members deliver. */
  missed(): void;
  synchronised(): void;
}

/** The parts of a node, built and connected, not started. */
export class NodeParts {
  readonly database: MemoryDatabase;
  readonly state: ClusterState;
  readonly counters = new CounterRegistry();
  readonly observations: NodeObservations;
  readonly plugins: Composition;
  readonly totem: Totem;
  readonly engineRouter: EngineRouter;
  readonly clientRouter: LocalClientRouter;
  readonly engines: EngineSet;
  /** The engines' outboxes in which messages wait. */
  readonly outboxes = new Set<EngineOutbox>();
  readonly tokens: TokenKeys;
  readonly synchronisation: Synchronisation;
  readonly monitor: Monitor;
  readonly progress: ProgressWatch;
  private readonly stable: StableMessages;

  /**
   * Builds a node from the bottom up: database, transport, ring, routers, engines and front-ends, synchronisation, and what
   * observes them.
   * @throws CoterieError if the plugins do not fit together
   */
  constructor(
    configuration: Configuration,
    loaded: readonly LoadedPlugin[],
    ports: ExecutivePorts,
    events: NodeEvents,
  ) {
    const { clock, timers, logs, listener, observer } = ports;
    const { counters } = this;
    const log = logs('main');
    const settings = () => events.configuration().totem;
    const database = (this.database = new MemoryDatabase(listenerFailed(log, 'a tracker of the database')));
    for (const [key, value] of configuration.keys) database.set(key, value);
    const state = (this.state = clusterState(configuration, log));
    const offer: PluginOffer = { ...ports, configuration, database, state, counters };
    this.plugins = new Composition(loaded, offer);
    const { transport, containers, nodelist, frontEnds } = this.plugins;

    const observations = (this.observations = new NodeObservations(() => ({ ...observed, clientRouter })));
    const totem = (this.totem = this.createRing(configuration, ports, events));
    const stable = (this.stable = new StableMessages(totem));
    const watch = new HandlerWatch(clock, () => settings().token * HANDLER_SHARE);
    const router = (this.engineRouter = new EngineRouter(totem, logs('serv'), watch, counters, stable));
    const observed = { totem, transport, router, counters, state };
    const connections = new ConnectionKeys(database, ports.processName ?? (() => ''));
    const clientRouter = (this.clientRouter = new LocalClientRouter({
      ...offer,
      room: (bytes) => router.room(bytes),
      sent: () => router.bytesSent,
      connections,
      watch,
      log: logs('ipc'),
    }));

    const stateKeys = new StateKeys(database, state);
    this.plugins.constructServices({
      ...offer,
      ...{ suspect: events.suspect, shutdown: events.shutdown, fail: events.fail },
      ...{ clientRouter, observations, stable, totem, nodelist, stateKeys },
      engineRouter: router,
      outboxes: this.outboxes,
      votes: () => containers.provided(Votes),
      stores: () => containers.provided(DurableStores),
    });
    const running = [...this.plugins.hosts.keys()];
    stateKeys.watch(running);
    const credentials = containers.provided(PeerCredentials);
    describeServices(database, running);
    this.engines = new EngineSet(running, database, clientRouter, timers, log);
    const told: SynchronisationEvents = {
      synchronised: events.synchronised,
      participationChanged: (engine) => this.engines.participationChanged(engine),
      quorumHeard: (ring) => state.hearQuorum(ring),
    };
    const { nodeId } = state;
    const synchronisation = new Synchronisation(totem, nodeId, running, logs('sync'), told, stable);
    this.synchronisation = synchronisation;
    this.tokens = synchronisation.tokens = new TokenKeys(database, () => settings().token);
    state.quorumFound = () => synchronisation.tellQuorum(state.view.ring);

    followTiming(database, events.configuration, log, events.retuned);
    onDemand(database, FORCE_GATHER, () => {
      log.warn(`${FORCE_GATHER} is set: the ring is formed anew`);
      this.gather('forced');
    });
    const emit = (event: NodeEvent): void => observations.emit(event);
    state.onSet(() => emit({ kind: 'quorum', quorate: state.verdict, why: state.reason }));
    this.progress = new ProgressWatch({ ...offer, totem, synchronisation, emit, log, settings });
    this.monitor = new Monitor(observations, {
      ...{ ...observed, clock, timers, log, database, connections },
      clients: () => clientRouter.size,
      configuration: events.configuration,
    });
    if (observer !== undefined) observations.follow((event) => tell(observer, event));
    if (listener === undefined) return;
    const server = { listener, router: clientRouter, timers, clock, nodeId, credentials, log: logs('ipc') };
    frontEnds.unshift(new StreamServer(server));
  }

  /** Asks for a new ring, and says why. */
  gather(code: GatherRequest, why: string = describeReason(code)): void {
    this.observations.emit({ kind: 'asked', why, code });
    this.totem.gather(code);
  }

  private createRing(
    { totem }: Configuration,
    { clock, timers, random, ringIds, logs, observer, startSeq }: ExecutivePorts,
    { configuration, ringChanged, tokenForwarded, missed, fail }: NodeEvents,
  ): Totem {
    const { observations } = this;
    const { transport } = this.plugins;
    const token = () => configuration().totem.token;
    const watched = watchDisk(ringIds, clock, token, (time) => observations.emit({ kind: 'disk', time }));
    return createTotem(
      totem,
      { transport, ringIds: watched, clock, timers, random, log: logs('totem'), observer, startSeq },
      {
        configuration: (change) => {
          this.stable.configuration(change);
          observations.emit(change);
          ringChanged(change);
        },
        stable: (seq) => this.stable.reached(seq),
        tokenForwarded: () => {
          observations.tokenForwarded();
          tokenForwarded();
        },
        missed,
        joinHeard: (from, goodbye, crashed) =>
          observations.emit({ kind: 'join', from, goodbye, ...(crashed && { crashed }) }),
        stateChanged: (state, why, code) => observations.emit({ kind: 'state', state, why, code }),
        quorum: () => this.state.outlook,
        fatal: fail,
      },
    );
  }
}

function tell(observer: RingObserver, event: NodeEvent): void {
  if (event.kind === 'state') observer.state(event.state, event.why);
  else if (event.kind === 'transitional' || event.kind === 'regular') observer.configuration(event);
  else if (event.kind === 'synchronised') observer.synchronised();
}

function listenerFailed(log: Logger, what: string): (error: unknown) => void {
  return (error) => log.error(`${what} threw: ${String(error)}`);
}

function clusterState({ keys, local, nodes }: Configuration, log: Logger): ClusterState {
  const provider = keys.get('quorum.provider')?.value;
  const name = typeof provider === 'string' ? provider : undefined;
  const state = new ClusterState(local.nodeId, name, listenerFailed(log, 'a listener of quorum'));
  state.nodes = nodes.map(({ nodeId }) => nodeId);
  return state;
}
