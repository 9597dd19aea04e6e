import type { Configuration } from '@coterie/config';
import {
  ConnectionKeys,
  CounterRegistry,
  MemoryDatabase,
  Monitor,
  NodeObservations,
  watchDisk,
} from '@coterie/observe';
import type { Cluster, FrontEnd, GatherRequest, Logger, NodeEvent, RingId, Transport } from '@coterie/sdk';
import {
  createTotem,
  describeReason,
  type Configuration as RingConfiguration,
  type Totem,
} from '@coterie/totem';
import { describeServices } from '../engines/services.js';
import { gatherOnDemand } from './force-gather.js';
import { followTiming } from './live-timing.js';
import { ClusterState } from '../engines/cluster-state.js';
import { HandlerWatch } from '../engines/handler-watch.js';
import type { RunningEngine } from '../engines/running-engine.js';
import type { ExecutivePorts, RingObserver } from '../executive-ports.js';
import { StreamServer } from '../ipc/stream-server.js';
import type { LoadedPlugin } from '../plugins/plugin-package.js';
import { LocalClientRouter } from '../routing/client-router.js';
import { EngineRouter } from '../routing/engine-router.js';
import { ProgressWatch } from '../sync/progress-watch.js';
import { StableMessages } from '../sync/stable-messages.js';
import { Synchronisation } from '../sync/synchronise.js';
import { compose, type Composition } from './composition.js';
import { openPlugins } from './open-plugins.js';
import type { PluginOffer } from './offer.js';

/** Share of the token timeout that a handler of an engine may take. */
const HANDLER_SHARE = 0.1;

/** What the parts of a node report to the executive, or ask it. The first call comes after the node was started. */
export interface NodeEvents {
  /** The configuration that is in force. */
  configuration(): Configuration;
  /** A program has changed the timing of the ring. */
  retuned(configuration: Configuration): void;
  ringChanged(change: RingConfiguration): void;
  tokenForwarded(): void;
  /** This node has missed a message that older members deliver. */
  missed(): void;
  synchronised(): void;
  /** An engine was suspended, or takes part again. */
  participationChanged(running: RunningEngine): void;
  /** An engine threw in `where`, in code that runs on the other members too. */
  suspect(running: RunningEngine, where: string, looped: boolean): void;
  /** A member finds this ring quorate. */
  quorumHeard(ring: RingId): void;
  readonly shutdown: Cluster['shutdown'];
  /** The node cannot go on. */
  fail(error: unknown): void;
}

/** The parts of a node, built and connected, not started. */
export interface NodeParts {
  readonly database: MemoryDatabase;
  readonly state: ClusterState;
  readonly counters: CounterRegistry;
  readonly totem: Totem;
  readonly engineRouter: EngineRouter;
  readonly clientRouter: LocalClientRouter;
  readonly plugins: Composition;
  readonly frontEnds: readonly FrontEnd[];
  readonly synchronisation: Synchronisation;
  readonly observations: NodeObservations;
  readonly monitor: Monitor;
  readonly progress: ProgressWatch;
  /** Asks for a new ring, and says why. */
  gather(code: GatherRequest, why?: string): void;
}

/**
 * Builds a node from the bottom up: database, transport, ring, routers, engines and front-ends, synchronisation, and what
 * observes them.
 * @throws CoterieError if the plugins do not fit together
 */
export function buildNode(
  configuration: Configuration,
  plugins: readonly LoadedPlugin[],
  ports: ExecutivePorts,
  events: NodeEvents,
): NodeParts {
  const { clock, timers, logs } = ports;
  const log = logs('main');
  const database = new MemoryDatabase(listenerFailed(log, 'a tracker of the database'));
  for (const [key, value] of configuration.keys) database.set(key, value);
  const state = clusterState(configuration, log);
  const counters = new CounterRegistry();
  const offer: PluginOffer = { ...ports, configuration, database, state, counters };
  const opened = openPlugins(plugins, offer);
  const { transport } = opened;

  const observations = new NodeObservations(() => ({
    totem,
    transport,
    router: engineRouter,
    counters,
    state,
    clientRouter,
  }));
  const emit = (event: NodeEvent): void => observations.emit(event);
  const watchers = { observations, state, stable: () => stable };
  const totem: Totem = createRing(configuration, transport, watchers, ports, events);
  const stable = new StableMessages(totem);
  const watch = new HandlerWatch(clock, () => events.configuration().totem.token * HANDLER_SHARE);
  const engineRouter = new EngineRouter(totem, logs('serv'), watch, counters, stable);
  const connections = new ConnectionKeys(database, ports.processName ?? (() => ''));
  const clientRouter = new LocalClientRouter({
    state,
    room: (bytes) => engineRouter.room(bytes),
    sent: () => engineRouter.bytesSent,
    database,
    uid: ports.uid,
    connections,
    clock,
    timers,
    watch,
    log: logs('ipc'),
  });
  const { suspect, shutdown, fail } = events;
  const composition = compose(opened, {
    ...offer,
    engineRouter,
    clientRouter,
    observations,
    stable,
    totem,
    outboxes: new Set(),
    suspect,
    shutdown,
    fail,
  });
  const { engines } = composition;
  describeServices(database, engines);
  const synchronisation = new Synchronisation(totem, state.nodeId, engines, logs('sync'), events, stable);

  followTiming(database, events.configuration, log, events.retuned);
  const gather = (code: GatherRequest, why = describeReason(code)): void => {
    emit({ kind: 'asked', why, code });
    totem.gather(code);
  };
  gatherOnDemand(database, log, () => gather('forced'));
  state.onSet(() => emit({ kind: 'quorum', quorate: state.verdict, why: state.reason }));
  const settings = () => events.configuration().totem;
  const progress = new ProgressWatch({
    totem,
    synchronisation,
    state,
    emit,
    database,
    timers,
    log,
    settings,
  });
  const monitor = new Monitor(observations, {
    ...{ clock, timers, log, database, totem, transport, state, counters, connections },
    router: engineRouter,
    clients: () => clientRouter.size,
    configuration: events.configuration,
  });
  const { observer } = ports;
  if (observer !== undefined) observations.follow((event) => tell(observer, event));
  return {
    database,
    state,
    counters,
    totem,
    engineRouter,
    clientRouter,
    plugins: composition,
    frontEnds: [...builtInFrontEnds(ports, clientRouter, composition, state), ...composition.frontEnds],
    synchronisation,
    observations,
    monitor,
    progress,
    gather,
  };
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

interface RingWatchers extends Pick<NodeParts, 'observations' | 'state'> {
  stable(): StableMessages;
}

function createRing(
  { totem }: Configuration,
  transport: Transport,
  { observations, stable, state: cluster }: RingWatchers,
  { clock, timers, random, ringIds, logs, observer, startSeq }: ExecutivePorts,
  { configuration, ringChanged, tokenForwarded, missed, fail }: NodeEvents,
): Totem {
  const token = () => configuration().totem.token;
  const watched = watchDisk(ringIds, clock, token, (time) => observations.emit({ kind: 'disk', time }));
  return createTotem(
    totem,
    { transport, ringIds: watched, clock, timers, random, log: logs('totem'), observer, startSeq },
    {
      configuration: (change) => {
        stable().configuration(change);
        observations.emit(change);
        ringChanged(change);
      },
      stable: (seq) => stable().reached(seq),
      tokenForwarded: () => {
        observations.tokenForwarded();
        tokenForwarded();
      },
      missed,
      joinHeard: (from, goodbye) => observations.emit({ kind: 'join', from, goodbye }),
      stateChanged: (state, why, code) => observations.emit({ kind: 'state', state, why, code }),
      quorum: () => cluster.outlook,
      fatal: fail,
    },
  );
}

/** The stream server, if this daemon has a socket for it. */
function builtInFrontEnds(
  { listener, timers, clock, logs }: ExecutivePorts,
  router: LocalClientRouter,
  { credentials }: Composition,
  { nodeId }: ClusterState,
): FrontEnd[] {
  if (listener === undefined) return [];
  return [new StreamServer({ listener, router, timers, clock, nodeId, credentials, log: logs('ipc') })];
}
