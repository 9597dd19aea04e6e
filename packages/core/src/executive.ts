import { members, type Configuration, type Problem, type Reload } from '@coterie/config';
import { describeNode, type MemoryDatabase, type RefusalRegistry } from '@coterie/observe';
import {
  CoterieError,
  CsError,
  formatRing,
  value,
  type ConfigurationFault,
  type Injectable,
  type Transport,
} from '@coterie/contract';
import './errors.js';
import { NodeParts } from './assembly/node.js';
import { recallQuarantined } from './assembly/recall.js';
import type { Part } from './assembly/services.js';
import { isAbortOfOwner } from './engines/guard.js';
import { closeFollowers } from './engines/running-engine.js';
import { START_TIMEOUT, STOP_TIMEOUT, within } from './plugins/load.js';
import type { Ending, ExecutivePorts } from './executive-ports.js';
import type { LoadedPlugin } from './plugins/plugin-package.js';

/** How long the engines' last messages may take to be sent. */
const LAST_MESSAGES_TIMEOUT_MS = 300;

/** One node of the cluster, from its start until it leaves. */
export class Executive {
  /** Resolves when the first synchronisation has ended. Programs may connect from then on. */
  readonly ready: Promise<void>;
  readonly ended: Promise<Ending>;
  private readonly log;
  private readonly node: NodeParts;
  /** The parts that were started. They are stopped in the opposite order. */
  private readonly started: [what: string, part: Part][] = [];
  /** Resolves when the part that is starting has started or failed. */
  private starting: Promise<unknown> | undefined;
  private undoing: Promise<void> | undefined;
  private becomeReady!: () => void;
  private end!: (ending: Ending) => void;
  /** Ends the wait for quiescing engines, if there is one. */
  private stopWaiting: (() => void) | undefined;

  /** Builds the node and starts nothing. @throws CoterieError if the plugins do not fit together */
  constructor(
    configuration: Configuration,
    plugins: readonly LoadedPlugin[],
    private readonly ports: ExecutivePorts,
  ) {
    this.ready = new Promise((resolve) => (this.becomeReady = resolve));
    this.ended = new Promise((resolve) => (this.end = resolve));
    this.log = ports.logs('main');
    this.node = new NodeParts(configuration, plugins, ports, this.log, {
      ready: this.becomeReady,
      shutdown: (reason, code) =>
        void this.stop({ kind: code === 'asked' ? code : 'engine', reason, ...(code && { code }) }),
      fail: (error) => void this.fail(error),
    });
  }

  get database(): MemoryDatabase {
    return this.node.database;
  }

  get refusals(): RefusalRegistry {
    return this.node.refusals;
  }

  /** Returns the problems that engines find in the configuration, with their lines. Call it before {@link start}. */
  check(): readonly Problem[] {
    return problemsOf(this.node.engines.check(), this.node.configuration);
  }

  /** Returns the problems that the running plugins find in a configuration that is not yet in force. */
  validate(next: Configuration): readonly Problem[] {
    return problemsOf(this.node.plugins.validate(next), next);
  }

  /** Joins the cluster. @throws CoterieError if a part cannot be started: those that were started are stopped again */
  async start(): Promise<void> {
    const { engines, plugins, observations, monitor, progress, totem, state } = this.node;
    const { frontEnds, transport } = plugins;
    try {
      for (const [what, service] of plugins.serviceParts) await this.begin(what, service);
      for (const frontEnd of frontEnds) await this.begin('a front-end', frontEnd);
      for (const running of engines.all) {
        const { name } = running.identity;
        await this.begin(`the store of ${name}`, { stop: () => closeFollowers(running) });
        const loaded = !state.leaving && (await plugins.load(running));
        await this.begin(`engine ${name}`, {
          start: running.guard.enclose('start', () => loaded && running.engine.start?.(), false),
          stop: running.guard.enclose(
            'stop',
            () => running.participation.disabled || running.engine.stop?.(),
            false,
          ),
          log: running.guard.log,
        });
      }
      await this.begin('the transport', { start: () => this.open(transport), stop: () => transport.close() });
    } catch (error) {
      if (state.leaving && isAbortOfOwner(error)) return;
      await this.node.owners.drain();
      await this.undo();
      throw error;
    }
    if (state.leaving) return;
    observations.emit(describeNode(this.node.configuration));
    observations.emit({ kind: 'start' });
    monitor.start();
    progress.start();
    this.node.stateKeys.start();
    this.node.silentMembers.start();
    totem.start();
  }

  /** Leaves the ring and stops everything. */
  leave(reason: string): Promise<Ending> {
    return this.stop({ kind: 'asked', reason });
  }

  /** Like {@link leave}, after an error from which the executive cannot recover. The ending is a `failure`. */
  fail(error: unknown): Promise<Ending> {
    this.log.error(
      `the node has to stop: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`,
    );
    this.stopWaiting?.();
    return this.stop({
      kind: 'failure',
      reason: error instanceof CoterieError ? error.code : String(error),
      error,
    });
  }

  /** Like {@link leave}, but without waiting, for a process that exits at once. */
  abandon(): void {
    this.node.owners.abort();
    while (this.started.length > 0) void this.stopLast();
  }

  /** Applies a planned reload. The plan must have no errors. */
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
      this.node.adopt(configuration);
      plugins.reload(configuration);
      database.delete('config.reload_error_message');
      database.set('config.reload_status', value.i32(CsError.OK));
      showInProgress(0);
    });
    this.log.info(`reloaded ${configuration.file}`);
  }

  /** Returns the running engine of this class, if any, for tests of engines. */
  engine<T extends object>(type: Injectable<T>): T | undefined {
    const found = this.node.engines.all.find(({ engine }) => engine instanceof type)?.engine;
    return found as T | undefined;
  }

  /** Returns the node's state as a JSON value, for the diagnosis of a failure. */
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

  private open(transport: Transport): Promise<void> {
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

  /**
   * Starts a part, unless the executive was asked to leave in the meantime.
   * @throws what its start throws, and CoterieError if that takes too long
   */
  private async begin(what: string, part: Part): Promise<void> {
    const { state } = this.node;
    if (state.leaving) return;
    const { startTimeout = START_TIMEOUT } = part;
    const starting = within(
      startTimeout,
      this.ports.timers,
      `starting ${what}`,
      Promise.resolve(part.start?.()),
    );
    this.starting = starting.then(
      () => this.started.push([what, part]),
      () => undefined,
    );
    try {
      await starting;
    } finally {
      this.starting = undefined;
    }
  }

  private async stop(cause: Ending): Promise<Ending> {
    const ending = { ...cause, reason: this.node.configuration.secrets.redactor.text(cause.reason) };
    const { state, monitor, progress, silentMembers, totem } = this.node;
    if (state.leaving) return this.ended;
    state.leaving = true;
    this.log.info(`leaving: ${ending.reason}`);
    this.node.observations.emit({ kind: 'end', how: ending.kind, why: ending.reason, code: ending.code });
    const failed = new Promise<void>((resolve) => (this.stopWaiting = resolve));
    const began = this.ports.clock.now();
    const recalled =
      ending.kind === 'failure' ? undefined : recallQuarantined(totem, state, this.ports.timers);
    if (recalled !== undefined) await Promise.race([failed, recalled]);
    const spentMs = recalled === undefined ? 0 : Math.round(this.ports.clock.now() - began);
    const quiet = ending.kind === 'failure' ? undefined : this.node.engines.quiesce(spentMs);
    if (quiet !== undefined) await Promise.race([failed, quiet]);
    this.node.owners.abort();
    monitor.stop();
    progress.stop();
    silentMembers.stop();
    await this.sendLastMessages(ending.kind !== 'failure');
    try {
      totem.leave();
    } catch (error) {
      this.log.error(`could not tell the other members that this node leaves: ${String(error)}`);
    }
    await this.undo();
    this.node.configuration.key?.wipe();
    this.end(ending);
    return ending;
  }

  /**
   * Disconnects the clients and lets the engines send their last messages. With `wait`, it resolves when those have
   * been sent.
   */
  private async sendLastMessages(wait: boolean): Promise<void> {
    const { engines, engineRouter, clientRouter, state, totem } = this.node;
    const before = engineRouter.messagesSent;
    // The last request of a session, such as the release of a lock, may still be in the send queue.
    const hadSessions = engines.all.some(({ followers }) => followers.some((each) => each.hasSessions));
    state.open = false;
    clientRouter.closeAll('the node is leaving');
    engines.leaving();
    if (!wait || (!hadSessions && engineRouter.messagesSent === before) || state.synchronising) return;
    await new Promise<void>((resolve) => {
      const timer = this.ports.timers.timer(resolve);
      timer.start(LAST_MESSAGES_TIMEOUT_MS);
      // The ring sends them at the next visit of the token, and forwards the token after them.
      this.node.tokenSeen = () => {
        timer.stop();
        resolve();
      };
      totem.requestToken();
    });
    this.node.tokenSeen = undefined;
  }

  /** Stops the parts that were started, once: a failed start and a stop may both ask for it. */
  private undo(): Promise<void> {
    return (this.undoing ??= this.stopAll());
  }

  private async stopAll(): Promise<void> {
    // It may still use the parts before it, and has to stop before them.
    if (this.starting !== undefined) await this.starting;
    this.node.plugins.end();
    this.node.stateKeys.stop();
    this.node.refusals.stop();
    while (this.started.length > 0) await this.stopLast();
    this.node.owners.release();
  }

  /** A part that fails to stop, or times out, is logged and abandoned. */
  private async stopLast(): Promise<void> {
    const [what, part] = this.started.pop()!;
    try {
      await within(STOP_TIMEOUT, this.ports.timers, `stopping ${what}`, Promise.resolve(part.stop()));
    } catch (error) {
      (part.log ?? this.log).error(`${what} did not stop: ${String(error)}`);
    }
  }
}

function problemsOf(faults: readonly ConfigurationFault[], configuration: Configuration): Problem[] {
  const { file, secrets } = configuration;
  return faults.map(({ code, message, setting, severity = 'error' }) => {
    const line = configuration.lineOf(setting);
    return { code, severity, file, line, message: `${secrets.redactor.text(message)}.` };
  });
}
