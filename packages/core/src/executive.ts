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

/** The maximum time that a stopping node waits for the engines' last messages to be sent. */
const LAST_MESSAGES_TIMEOUT_MS = 300;

/**
 * The core of one node. It starts the node's plugins and connects them to the ring, and it stops them again when the
 * node leaves the cluster.
 */
export class Executive {
  /** Resolves when the first synchronisation has ended. Programs may connect from then on. */
  readonly ready: Promise<void>;
  readonly ended: Promise<Ending>;
  private readonly log;
  private readonly node: NodeParts;
  /**
   * The parts that have started (services, front-ends, stores, engines and the transport). They stop in reverse order.
   */
  private readonly started: [what: string, part: Part][] = [];
  /** Resolves when the part that is currently starting has either started or failed. */
  private starting: Promise<unknown> | undefined;
  private undoing: Promise<void> | undefined;
  private becomeReady!: () => void;
  private end!: (ending: Ending) => void;
  /** Makes a stop that is in progress continue without waiting for quarantined nodes or for the engines to quiesce. */
  private stopWaiting: (() => void) | undefined;

  /**
   * Builds the node, but does not start it.
   * @throws CoterieError if the plugins are incompatible with each other
   */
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

  /**
   * Returns the problems that the engines find in the configuration, each with its line number in the file. Call this
   * before {@link start}.
   */
  check(): readonly Problem[] {
    return problemsOf(this.node.engines.check(), this.node.configuration);
  }

  /** Returns the problems that the front-ends find. Unlike those of {@link check}, they do not prevent a start. */
  checkFrontEnds(): readonly Problem[] {
    const { plugins, configuration } = this.node;
    return problemsOf(
      plugins.frontEnds.flatMap((frontEnd) => frontEnd.check?.() ?? []),
      configuration,
    );
  }

  /** Returns the problems that the running plugins find in a new configuration, without applying it. */
  validate(next: Configuration): readonly Problem[] {
    return problemsOf(this.node.plugins.validate(next), next);
  }

  /**
   * Starts the services, the front-ends, the engines and the transport, and then begins to join the cluster.
   * @throws CoterieError if a part cannot be started. The parts that have already started are stopped first.
   */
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

  /** Leaves the ring and stops all parts of the node. Resolves when the node has stopped. */
  leave(reason: string): Promise<Ending> {
    return this.stop({ kind: 'asked', reason });
  }

  /**
   * Stops the node after an error from which it cannot recover. Unlike {@link leave}, this does not wait for the
   * engines to quiesce, and it resolves with an ending of the kind `failure`.
   */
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

  /** Tells all parts to stop, without waiting for them. Use this when the process is about to exit immediately. */
  abandon(): void {
    this.node.owners.abort();
    while (this.started.length > 0) void this.stopLast();
  }

  /** Applies a new configuration. The reload must already have been planned, and the plan must contain no errors. */
  reload({ configuration, deleted, set }: Reload): void {
    const { database, plugins } = this.node;
    // The corosync tools read these keys to find out whether a reload is in progress.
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

  /**
   * Returns the running engine of the given class, or undefined if there is none. This is meant for tests of engines.
   */
  engine<T extends object>(type: Injectable<T>): T | undefined {
    const found = this.node.engines.all.find(({ engine }) => engine instanceof type)?.engine;
    return found as T | undefined;
  }

  /** Returns the node's state as a JSON value, to help diagnose a failure. */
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
      refused: clientRouter.admission.refused,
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
   * Starts a part, unless the node has been asked to leave in the meantime.
   * @throws the error that the part's `start` throws, or CoterieError if the part takes too long to start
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
   * Disconnects the clients and lets the engines queue their last messages. If `wait` is true, this resolves when the
   * ring has sent those messages, or after {@link LAST_MESSAGES_TIMEOUT_MS}.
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
      // This node sends its queued messages when it next receives the token, and forwards the token afterwards.
      this.node.tokenSeen = () => {
        timer.stop();
        resolve();
      };
      totem.requestToken();
    });
    this.node.tokenSeen = undefined;
  }

  /**
   * Stops the parts that have started. A failed start and a stop may both call this, but the work is done only once.
   */
  private undo(): Promise<void> {
    return (this.undoing ??= this.stopAll());
  }

  private async stopAll(): Promise<void> {
    // Wait for a part that is still starting. It may be using the earlier parts, so it must stop before they do.
    if (this.starting !== undefined) await this.starting;
    this.node.plugins.end();
    this.node.stateKeys.stop();
    this.node.timeoutKeys.stop();
    this.node.refusals.stop();
    while (this.started.length > 0) await this.stopLast();
    this.node.owners.release();
  }

  /** Stops the part that started last. If the part throws or times out, this logs the error and abandons the part. */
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
