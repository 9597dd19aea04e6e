import { isDeepStrictEqual } from 'node:util';
import { sameKey, type Configuration, type Problem, type Reload } from '@coterie/config';
import { describeNode, type MemoryDatabase } from '@coterie/observe';
import {
  CoterieError,
  CsError,
  formatRing,
  value,
  type Injectable,
  type NodeId,
  type Transport,
} from '@coterie/sdk';
import type { Configuration as RingConfiguration } from '@coterie/totem';
import './errors.js';
import { EngineFailures } from './assembly/engine-failures.js';
import { NodeParts } from './assembly/node.js';
import { SilentMembers } from './assembly/silent-members.js';
import { StartedParts } from './assembly/started-parts.js';
import { members, sealedContext, transportContext } from './assembly/transport-context.js';
import { closeFollowers, loadFollowers, type RunningEngine } from './engines/running-engine.js';
import type { Ending, ExecutivePorts } from './executive-ports.js';
import type { LoadedPlugin } from './plugins/plugin-package.js';

/** Milliseconds that the last messages of the engines may take to go out. */
const FAREWELL_TIMEOUT = 300;

/** One node of the cluster: boot, run, leave. */
export class Executive {
  /** Fulfilled when the first synchronisation has ended: programs may connect from then on. */
  readonly ready: Promise<void>;
  readonly ended: Promise<Ending>;
  private readonly log;
  private readonly node: NodeParts;
  private readonly failures: EngineFailures;
  private readonly started: StartedParts;
  private readonly silentMembers: SilentMembers;
  private becomeReady!: () => void;
  private end!: (ending: Ending) => void;
  private leaving = false;
  /** The members of the last ring that did not come along to the next one. */
  private left: readonly NodeId[] = [];
  /** Ends the waiting for engines that quiesce. Undefined: nothing waits for them. */
  private stopWaiting: (() => void) | undefined;
  /** Called when the ring has forwarded the token. Undefined: nothing waits for that. */
  private tokenSeen: (() => void) | undefined;

  /** Builds the node and starts nothing. @throws CoterieError if the plugins do not fit together */
  constructor(
    private configuration: Configuration,
    plugins: readonly LoadedPlugin[],
    private readonly ports: ExecutivePorts,
  ) {
    const { clock, timers, logs } = ports;
    this.ready = new Promise((resolve) => (this.becomeReady = resolve));
    this.ended = new Promise((resolve) => (this.end = resolve));
    this.log = logs('main');
    this.started = new StartedParts(timers, this.log);
    this.node = new NodeParts(configuration, plugins, ports, {
      configuration: () => this.configuration,
      retuned: (fresh) => this.adopt(fresh),
      ringChanged: (change) => this.ringChanged(change),
      tokenForwarded: () => this.tokenForwarded(),
      missed: () => this.catchUp(),
      synchronised: () => this.synchronised(),
      suspect: (running, where, looped) => this.failures.suspect(running, where, looped),
      shutdown: (reason, code) =>
        void this.stop({ kind: code === 'asked' ? code : 'engine', reason, ...(code && { code }) }),
      fail: (error) => void this.fail(error),
    });
    const { plugins: built, counters, state } = this.node;
    this.silentMembers = new SilentMembers(
      timers,
      () => this.configuration.nodes,
      () => state.view.members,
      () => built.transport.setMembers(members(this.configuration, state.view.members)),
    );
    this.failures = new EngineFailures({
      clock,
      timers,
      counters,
      retire: (running, reason) => this.retire(running, reason),
      renew: (running) => built.hosts.get(running)?.renew(),
      gather: () => this.node.gather('engineRestarted'),
      fail: (error) => void this.fail(error),
      leaving: () => this.leaving,
    });
  }

  get database(): MemoryDatabase {
    return this.node.database;
  }

  /** The problems that engines have with the configuration, with their lines. Ask before {@link start}. */
  check(): readonly Problem[] {
    const { file } = this.configuration;
    return this.node.engines.check().map(({ code, message, setting }) => {
      const line = this.configuration.lineOf(setting);
      return { code, severity: 'error', file, line, message: `${message}.` };
    });
  }

  /** Joins the cluster. @throws CoterieError if a part cannot be started: those that were started are stopped again */
  async start(): Promise<void> {
    const { engines, plugins, observations, monitor, progress, totem } = this.node;
    const { frontEnds, transport } = plugins;
    try {
      for (const frontEnd of frontEnds) {
        await this.begin(
          'a front-end',
          () => frontEnd.start(),
          () => frontEnd.stop(),
        );
      }
      for (const running of engines.all) {
        await this.load(running);
        await this.begin(
          `engine ${running.identity.name}`,
          running.guard.enclose('start', () => running.engine.start?.(), false),
          () => (running.participation.disabled ? undefined : running.engine.stop?.()),
        );
      }
      await this.begin(
        'the transport',
        () => this.openTransport(transport),
        () => transport.close(),
      );
    } catch (error) {
      await this.undo();
      throw error;
    }
    if (this.leaving) return;
    observations.emit(describeNode(this.configuration));
    observations.emit({ kind: 'start' });
    monitor.start();
    progress.start();
    this.silentMembers.start();
    totem.start();
  }

  /** Says goodbye to the other members and stops everything. */
  leave(reason: string): Promise<Ending> {
    return this.stop({ kind: 'asked', reason });
  }

  /** As {@link leave}, after an error that the executive cannot mend: it ends in `failure`. */
  fail(error: unknown): Promise<Ending> {
    this.log.error(
      `the daemon has to stop: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`,
    );
    this.stopWaiting?.();
    return this.stop({
      kind: 'failure',
      reason: error instanceof CoterieError ? error.code : String(error),
      error,
    });
  }

  /** As {@link leave}, without waiting: for a process that ends at once. */
  abandon(): void {
    this.started.abandon();
  }

  /** Puts a planned reload into force. The plan must have no errors. */
  reload({ configuration, deleted, set }: Reload): void {
    const { database, plugins } = this.node;
    // The tools of corosync read these keys.
    const showInProgress = (is: 0 | 1) => {
      database.set('config.totemconfig_reload_in_progress', value.u8(is));
      database.set('config.reload_in_progress', value.u8(is));
    };
    database.change(() => {
      showInProgress(1);
      for (const key of deleted) database.delete(key);
      for (const [key, fresh] of set) database.set(key, fresh);
      plugins.transport.setMembers(members(configuration, this.node.state.view.members));
      this.adopt(configuration);
      plugins.reload(configuration);
      database.set('config.reload_status', value.i32(CsError.OK));
      showInProgress(0);
    });
    this.log.info(`reloaded ${configuration.file}`);
  }

  /** The engine of this class, for tests of engines. Undefined: none is running. */
  engine<T extends object>(type: Injectable<T>): T | undefined {
    const found = this.node.engines.all.find(({ engine }) => engine instanceof type)?.engine;
    return found as T | undefined;
  }

  /** The state of the node, for people who look for the cause of a failure. JSON can hold it. */
  dump(): Record<string, unknown> {
    const { state, totem, plugins, clientRouter, engineRouter, monitor } = this.node;
    const { nodeId, view, verdict, synchronising, open } = state;
    return {
      node: nodeId,
      ring: formatRing(view.ring),
      members: view.members,
      quorate: verdict,
      synchronising,
      open,
      totem: totem.dump(),
      links: plugins.transport.links(),
      clients: clientRouter.size,
      refused: clientRouter.refused,
      dropped: engineRouter.dropped,
      engines: this.node.engines.dump(),
      transitions: monitor.recorder.dump(),
    };
  }

  /** Tells the ring and the transport about a configuration. */
  private adopt(configuration: Configuration): void {
    const { state, totem, plugins } = this.node;
    const old = this.configuration;
    this.configuration = configuration;
    this.node.observations.emit(describeNode(configuration));
    state.nodes = configuration.nodes.map(({ nodeId }) => nodeId);
    this.silentMembers.start();
    totem.reconfigure(configuration.totem);
    const same = isDeepStrictEqual(transportContext(old), transportContext(configuration));
    if (!same || !sameKey(old.key, configuration.key)) {
      plugins.transport.reconfigure?.(sealedContext(configuration, state.view.members));
    }
    if (old.key !== configuration.key) old.key?.wipe();
  }

  private openTransport(transport: Transport): Promise<void> {
    const { totem } = this.node;
    return transport.open({
      received: (batch) => {
        try {
          totem.receive(batch);
        } catch (error) {
          void this.fail(error);
        }
      },
      linkChanged: (up) => {
        this.log.warn(`this node's interface is ${up ? 'up' : 'down'}`);
        this.node.gather('interfaceChanged', `the interface of this node is ${up ? 'up' : 'down'}`);
      },
    });
  }

  private ringChanged(change: RingConfiguration): void {
    const { state, synchronisation } = this.node;
    if (change.kind === 'regular') {
      const { ring, joined } = change;
      const news = joined.length > 0 ? `; joined: ${joined.join(' ')}` : '';
      this.log.info(`ring ${formatRing(ring)}: members ${change.members.join(' ')}${news}`);
      state.view = { ring, members: change.members };
      state.synchronising = true;
      this.node.engines.viewChanged({ ...state.view, joined, left: this.left });
    } else {
      this.left = change.left;
      this.node.tokens.left(change.left);
      if (change.left.length > 0) this.log.info(`members left: ${change.left.join(' ')}`);
    }
    synchronisation.configuration(change);
  }

  private tokenForwarded(): void {
    this.node.synchronisation.tokenForwarded();
    for (const outbox of this.node.outboxes) outbox.flush();
    this.node.clientRouter.resume();
    this.tokenSeen?.();
  }

  /**
   * A member that runs the first release does not send a message again that has been cut. So the members synchronise once more, on
   * a ring that cuts no message for this node.
   */
  private catchUp(): void {
    if (!this.node.synchronisation.missed()) return;
    this.log.info('a message was cut when this node came: the members synchronise again');
    this.ports.timers.timer(() => this.node.gather('resynchronise')).start(0);
  }

  private synchronised(): void {
    const { progress, observations, state, clientRouter } = this.node;
    observations.emit({ kind: 'synchronised' });
    progress.synchronised();
    state.synchronised();
    if (!state.open && !this.leaving) {
      state.open = true;
      this.log.info('synchronised: ready for clients');
      this.becomeReady();
    }
    this.node.engines.synchronised();
    clientRouter.resume();
    observations.synchronisationEnded();
  }

  /** The instance of an engine has failed: the other engines go on without it. */
  private retire(running: RunningEngine, reason: string): void {
    this.node.synchronisation.drop(running);
    this.node.engines.disable(running, reason);
    this.node.plugins.hosts.get(running)?.end();
  }

  /** Loads the durable state of an engine. */
  private async load(running: RunningEngine): Promise<void> {
    await this.begin(
      `the store of ${running.identity.name}`,
      () => undefined,
      () => closeFollowers(running),
    );
    if (!this.leaving) await loadFollowers(running);
  }

  /** Starts a part, unless the executive was told to leave in the meantime. */
  private async begin(what: string, start: () => unknown, stop: () => unknown): Promise<void> {
    if (this.leaving) return;
    await this.started.start(what, start, stop);
    if (this.leaving) await this.undo();
  }

  private async stop(ending: Ending): Promise<Ending> {
    if (this.leaving) return this.ended;
    this.leaving = true;
    this.log.info(`leaving: ${ending.reason}`);
    this.node.observations.emit({ kind: 'end', how: ending.kind, why: ending.reason, code: ending.code });
    const failed = new Promise<void>((resolve) => (this.stopWaiting = resolve));
    const quiet = ending.kind === 'failure' ? undefined : this.node.engines.quiesce();
    if (quiet !== undefined) await Promise.race([failed, quiet]);
    const { monitor, progress, totem } = this.node;
    monitor.stop();
    progress.stop();
    this.silentMembers.stop();
    await this.farewell(ending.kind !== 'failure');
    try {
      totem.leave();
    } catch (error) {
      this.log.error(`could not tell the other members that this node leaves: ${String(error)}`);
    }
    await this.undo();
    this.configuration.key?.wipe();
    this.end(ending);
    return ending;
  }

  /** Disconnects the clients and lets the engines send their last messages; `wait` until those have gone out. */
  private async farewell(wait: boolean): Promise<void> {
    const { engineRouter, clientRouter, state } = this.node;
    const before = engineRouter.messagesSent;
    state.open = false;
    clientRouter.closeAll('the daemon is leaving');
    this.node.engines.leaving();
    if (!wait || engineRouter.messagesSent === before || state.synchronising) return;
    await new Promise<void>((resolve) => {
      const timer = this.ports.timers.timer(resolve);
      timer.start(FAREWELL_TIMEOUT);
      // The ring sends them at the next visit of the token, and forwards the token after them.
      this.tokenSeen = () => {
        timer.stop();
        resolve();
      };
    });
    this.tokenSeen = undefined;
  }

  /** Stops the parts that were started. */
  private async undo(): Promise<void> {
    this.node.plugins.end();
    await this.started.stop();
  }
}
