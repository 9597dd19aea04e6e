import { isDeepStrictEqual } from 'node:util';
import {
  followTiming,
  members,
  sameKey,
  sealedContext,
  transportContext,
  withTransportToken,
  type Configuration,
} from '@coterie/config';
import {
  ConnectionKeys,
  CounterRegistry,
  describeNode,
  describeService,
  MemoryDatabase,
  Monitor,
  NodeObservations,
  RefusalRegistry,
  watchDisk,
} from '@coterie/observe';
import {
  formatRing,
  PeerCredentials,
  Votes,
  type GatherRequest,
  type Logger,
  type NodeEvent,
  type NodeId,
} from '@coterie/contract';
import { logNotice, NodeMemory } from '@coterie/contract/host';
import {
  createTotem,
  describeReason,
  type Configuration as RingConfiguration,
  type Totem,
} from '@coterie/totem';
import { ClusterState } from '../engines/cluster-state.js';
import type { EngineOutbox } from '../engines/engine-outbox.js';
import { runTokenHooks } from '../engines/engine-token-hook.js';
import { HandlerWatch } from '../engines/handler-watch.js';
import { lacksVote, needsRing, watchCommits, watchImpairment, type Standing } from '../engines/impairment.js';
import { Inventory } from '../engines/inventory.js';
import type { RunningEngine } from '../engines/running-engine.js';
import { onDemand, StateKeys } from '../engines/state-keys.js';
import type { ExecutivePorts, RingObserver } from '../executive-ports.js';
import { StreamServer } from '../ipc/stream-server.js';
import { Owners } from '../owners/owners.js';
import type { LoadedPlugin } from '../plugins/plugin-package.js';
import { LocalClientRouter } from '../routing/client-router.js';
import { EngineRouter } from '../routing/engine-router.js';
import { allowsMinority, ForgottenLeases } from '../sync/forgotten-leases.js';
import { ProgressWatch } from '../sync/progress-watch.js';
import { StableMessages } from '../sync/stable-messages.js';
import { Synchronisation, type SynchronisationEvents } from '../sync/synchronise.js';
import { TokenKeys } from '../sync/token-keys.js';
import { Composition } from './composition.js';
import { EngineSet } from './engine-set.js';
import { LengthenedToken } from './lengthened-token.js';
import type { EngineOffer, PluginOffer } from '../offer.js';
import { OldMembers } from './old-members.js';
import { SilentMembers } from './silent-members.js';
import { TimeoutKeys } from './timeout-keys.js';
import { withTransportKeys } from './transport-keys.js';

/** The share of the token timeout that an engine's handler may take. */
const HANDLER_SHARE = 0.1;
const FORCE_GATHER = 'runtime.force_gather';

/** The parts of a node, and the wiring between them. The executive starts and stops them. */
export class NodeParts {
  readonly database: MemoryDatabase;
  readonly state: ClusterState;
  readonly observations: NodeObservations;
  readonly owners: Owners;
  readonly plugins: Composition;
  readonly totem: Totem;
  readonly engineRouter: EngineRouter;
  readonly clientRouter: LocalClientRouter;
  readonly engines: EngineSet;
  readonly stateKeys: StateKeys;
  readonly timeoutKeys: TimeoutKeys;
  readonly monitor: Monitor;
  readonly refusals: RefusalRegistry;
  readonly progress: ProgressWatch;
  readonly silentMembers: SilentMembers;
  /** Called when the ring has forwarded the token, if something waits for that. */
  tokenSeen: (() => void) | undefined;
  private readonly outboxes = new Set<EngineOutbox>();
  private readonly tokenHooks = new Set<() => void>();
  private readonly lengthened: LengthenedToken;
  private readonly tokens: TokenKeys;
  private readonly leases: ForgottenLeases | undefined;
  private readonly synchronisation: Synchronisation;
  private readonly oldMembers: OldMembers;
  private readonly stable: StableMessages;
  private readonly isImpaired: () => boolean;
  private readonly standing: Standing;
  private readonly commitAge: () => number;
  /** The members of the previous ring that are not in the next one. */
  private left: readonly NodeId[] = [];

  /**
   * Builds a node from the bottom up: database, transport, ring, routers, engines and front-ends, synchronisation, and
   * what observes them.
   * @param configuration the one that is in force
   * @throws CoterieError if the plugins do not fit together
   */
  constructor(
    public configuration: Configuration,
    loaded: readonly LoadedPlugin[],
    private readonly ports: ExecutivePorts,
    private readonly log: Logger,
    private readonly events: Pick<EngineOffer, 'shutdown' | 'fail'> & { ready(): void },
  ) {
    const { clock, timers, logs, listener, observer } = ports;
    const counters = new CounterRegistry();
    const settings = () => this.configuration.totem;
    const threw = (what: string) => (error: unknown) => log.error(`${what} threw: ${String(error)}`);
    const database = (this.database = new MemoryDatabase(threw('a tracker of the database')));
    database.redact = configuration.secrets.redactor.text;
    for (const [key, value] of configuration.keys) database.set(key, value);
    const { nodeId } = configuration.local;
    const provider = configuration.keys.get('quorum.provider')?.value.toString();
    const state = (this.state = new ClusterState(nodeId, provider, threw('a listener of quorum')));
    state.nodes = configuration.nodes.map((node) => node.nodeId);
    const refusals = (this.refusals = new RefusalRegistry({ database, counters, clock, timers, logs }));
    const owners = (this.owners = new Owners(timers, database.redact));
    const offer: PluginOffer = {
      ...ports,
      ...events,
      owners,
      configuration,
      database,
      state,
      counters,
      refusals,
    };
    this.plugins = new Composition(loaded, offer);
    const { transport, containers, nodelist, frontEnds } = this.plugins;

    const observations = (this.observations = new NodeObservations(() => ({
      ...observed,
      clientRouter,
      owners,
    })));
    this.lengthened = new LengthenedToken(database, timers, log, () => {
      if (!state.leaving) this.reconfigureTransport();
    });
    const totem = (this.totem = this.createRing());
    state.failureTimeouts = () => totem.failureTimeouts;
    state.lease = () => totem.lease;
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
      absent: () => this.stateKeys.absent,
      memoryBytes: (ports.hostPorts?.get(NodeMemory) as NodeMemory | undefined)?.processBytes,
      watch,
      log: logs('ipc'),
    }));

    const inventory = new Inventory(nodeId, clock.wall() >>> 0, database, nodelist, ports);
    const stateKeys = (this.stateKeys = new StateKeys(database, state, inventory, timers, log, owners));
    const engineOffer: EngineOffer = {
      ...{ ...offer, ...events, clientRouter, observations, stable, totem, nodelist, stateKeys, containers },
      engineRouter: router,
      outboxes: this.outboxes,
      tokenHooks: this.tokenHooks,
      disable: (running, reason) => this.disable(running, reason),
      inventory,
      participationChanged: (running) => this.engines.participationChanged(running),
      gather: () => {
        // Otherwise the first ring has yet to form.
        if (state.view.ring.sequence > 0) this.gather('engineRestarted');
      },
    };
    const running = this.plugins.constructServices(engineOffer);
    stateKeys.watch(running);
    this.isImpaired = watchImpairment(state, ports.clock, running);
    this.commitAge = watchCommits(ports.clock, running);
    const votes = containers.provided(Votes);
    this.standing = { state, nodelist, votes, volatile: ports.volatile };
    const credentials = containers.provided(PeerCredentials);
    for (const { identity } of running) describeService(database, identity);
    this.engines = new EngineSet(running, engineOffer, log);
    this.oldMembers = new OldMembers(engineOffer, log, (why) => this.gather('resynchronise', why));
    const syncEvents: SynchronisationEvents = {
      synchronised: () => this.synchronised(),
      participationChanged: (engine) => this.engines.participationChanged(engine),
      tooOld: (members) => this.oldMembers.refuse(members),
      quorumReported: (ring) => state.quorumReported(ring),
    };
    const synchronisation = new Synchronisation(totem, nodeId, running, logs('sync'), syncEvents, stable);
    this.synchronisation = synchronisation;
    synchronisation.inventory = inventory;
    // Other providers do not decide by a majority of the votes in the nodelist.
    if (provider === 'corosync_votequorum') {
      this.leases = new ForgottenLeases({
        ...{ state, clock, timers, log, storage: ports.storage },
        hasUnlisted: settings().admitsUnlisted === true || ports.discovers === true,
        votes: () => settings().votes,
        byMajority: () => votes?.count()?.byMajority === true,
        byMinority: () => allowsMinority(database),
        timeouts: () => totem.failureTimeouts,
      });
      synchronisation.leases = this.leases;
    }
    router.onOutdatedReport = (engine, from) => synchronisation.refuseSdk(engine, from);
    this.tokens = synchronisation.tokens = new TokenKeys(database, () => settings().token);
    state.quorumFound = () => synchronisation.reportQuorum(state.view.ring);

    const inForce = () => this.configuration;
    const withKeys = () => withTransportKeys(this.configuration, database, log);
    followTiming(database, withKeys, log, (retuned) => this.adopt(retuned));
    onDemand(database, FORCE_GATHER, () => {
      log.warn(`${FORCE_GATHER} is set: the ring is formed anew`);
      this.gather('forced');
    });
    const emit = (event: NodeEvent): void => observations.emit(event);
    state.onSet(() => emit({ kind: 'quorum', quorate: state.verdict, why: state.reason }));
    // The ring may have agreed on longer timeouts than this node has configured.
    const timeouts = () => {
      const [own, { token, consensus }] = [settings(), totem.failureTimeouts];
      return { ...own, token: Math.max(own.token, token), consensus: Math.max(own.consensus, consensus) };
    };
    const former = () => totem.formerTimeouts;
    this.timeoutKeys = new TimeoutKeys({ database, clock, timers, timeouts, former });
    this.progress = new ProgressWatch({ ...offer, totem, synchronisation, emit, log, settings: timeouts });
    this.monitor = new Monitor(observations, {
      ...{ ...observed, clock, timers, log, database, connections },
      clients: () => clientRouter.size,
      configuration: inForce,
      token: () => timeouts().token,
    });
    this.silentMembers = new SilentMembers(
      timers,
      () => this.configuration.nodes,
      () => state.view.members,
      () => transport.setMembers(members(this.configuration, state.view.members)),
    );
    if (observer !== undefined) observations.follow((event) => tell(observer, event));
    if (listener === undefined) return;
    const server = { listener, router: clientRouter, timers, clock, nodeId, credentials, log: logs('ipc') };
    frontEnds.unshift(new StreamServer(server));
  }

  gather(code: GatherRequest, why: string = describeReason(code)): void {
    this.observations.emit({ kind: 'asked', why, code });
    this.totem.gather(code);
  }

  /** Passes a new configuration to the ring and the transport. */
  adopt(configuration: Configuration): void {
    const { state, totem, configuration: old } = this;
    this.configuration = configuration;
    this.observations.emit(describeNode(configuration));
    state.nodes = configuration.nodes.map(({ nodeId }) => nodeId);
    this.silentMembers.start();
    totem.reconfigure(configuration.totem);
    this.timeoutKeys.update();
    const same = isDeepStrictEqual(transportContext(old), transportContext(configuration));
    if (!same || !sameKey(old.key, configuration.key)) this.reconfigureTransport();
    if (old.key !== configuration.key) old.key?.wipe();
  }

  private reconfigureTransport(): void {
    const configuration = withTransportToken(this.configuration, this.lengthened.token);
    this.plugins.transport.reconfigure?.(sealedContext(configuration, this.state.view.members));
  }

  private createRing(): Totem {
    const { clock, timers, random, ringIds, logs, observer, startSeq } = this.ports;
    const { observations } = this;
    const { transport } = this.plugins;
    const token = () => this.configuration.totem.token;
    const watched = watchDisk(ringIds, clock, token, (time) => observations.emit({ kind: 'disk', time }));
    return createTotem(
      this.configuration.totem,
      { transport, ringIds: watched, clock, timers, random, log: logs('totem'), observer, startSeq },
      {
        configuration: (change) => this.ringChanged(change),
        stable: (seq) => this.stable.reached(seq),
        stored: (from, service, position) => this.engines.stored(from, service, position),
        tokenArrived: () => runTokenHooks(this.tokenHooks),
        tokenForwarded: () => {
          observations.tokenForwarded();
          this.synchronisation.step();
          for (const outbox of this.outboxes) outbox.flush();
          this.clientRouter.resume();
          this.tokenSeen?.();
        },
        joinHeard: (from, goodbye, crashed, disk) => {
          this.leases?.joinHeard(from, goodbye);
          observations.emit({
            kind: 'join',
            from,
            goodbye,
            ...(crashed && { crashed }),
            ...(disk && { disk }),
          });
        },
        stateChanged: (state, why, code) => observations.emit({ kind: 'state', state, why, code }),
        sampled: (interval, paused, late) => {
          observations.delaySampled(interval, late);
          this.monitor.sampled(interval, paused);
          this.progress.sampled(interval);
          this.leases?.paused(paused);
          // This poll notices new commits, because their age counts from the first poll that finds them.
          this.stateKeys.showLag(this.commitAge());
        },
        timeoutsAdapted: (milliseconds) => this.lengthened.changed(milliseconds),
        timeoutsOutdated: (reason) => {
          if (!this.state.synchronising && !this.state.leaving) this.gather(reason);
        },
        quarantined: (node, evidence) => {
          this.monitor.sick.quarantined(node, evidence);
          if (node === this.state.nodeId && evidence === undefined) this.progress.returned();
        },
        evacuate: (done) => this.engines.evacuate(done),
        needsRing: () => needsRing(this.standing, this.engines.all),
        lacksVote: () => lacksVote(this.standing, this.engines.all),
        commitAge: () => this.commitAge(),
        isImpaired: () => this.isImpaired(),
        isQuorate: () => this.state.foundQuorate,
        quorum: () => this.state.outlook,
        fatal: this.events.fail,
      },
    );
  }

  private ringChanged(change: RingConfiguration): void {
    const { state, log } = this;
    state.transitional = change.kind === 'transitional';
    this.stable.configuration(change);
    this.observations.emit(change);
    if (change.kind === 'regular') {
      const { ring, joined } = change;
      const news = joined.length > 0 ? `; joined: ${joined.join(' ')}` : '';
      logNotice(log, `ring ${formatRing(ring)}: members ${change.members.join(' ')}${news}`);
      state.view = { ring, members: change.members };
      state.synchronising = true;
      this.timeoutKeys.update();
      this.engines.viewChanged({ ...state.view, joined, left: this.left });
    } else {
      this.left = change.left;
      this.tokens.left(change.left);
      if (change.left.length > 0) logNotice(log, `members left: ${change.left.join(' ')}`);
    }
    this.synchronisation.configuration(change);
  }

  private synchronised(): void {
    const { observations, state } = this;
    observations.emit({ kind: 'synchronised' });
    this.progress.synchronised();
    this.oldMembers.synchronised();
    this.leases?.synchronised();
    state.synchronised();
    if (!state.open && !state.leaving) {
      state.open = true;
      logNotice(this.log, 'synchronised: ready for clients');
      this.events.ready();
    }
    this.stateKeys.findAbsent();
    this.engines.synchronised();
    this.clientRouter.resume();
    observations.synchronisationEnded();
  }

  private disable(running: RunningEngine, reason: string): void {
    this.synchronisation.drop(running);
    running.participation.disabled = true;
    running.participation.suspended = reason;
    this.engines.participationChanged(running);
  }
}

function tell(observer: RingObserver, event: NodeEvent): void {
  if (event.kind === 'state') observer.state(event.state, event.why);
  else if (event.kind === 'transitional' || event.kind === 'regular') observer.configuration(event);
  else if (event.kind === 'synchronised') observer.synchronised();
}
