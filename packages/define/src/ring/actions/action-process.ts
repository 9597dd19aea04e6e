import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import type { Timer, Timers } from '@coterie/contract';
import type { EngineDescription } from '../../definition/spec.js';
import type { ClientHost } from '../../client/host.js';
import { killGroup, spawnChild } from '../../workers/child.js';
import type { LoadedCode } from '../../workers/launch.js';
import { heapFlags } from '../../workers/node-flags.js';
import { explain } from '../../handlers/explain.js';
import { type AttemptFailure, failureOf } from '../../workers/actions/attempt.js';
import type { AttemptOrder } from '../../workers/actions/context.js';
import { FrameParser, MAX_FRAME_BYTES, frameOf } from '../../workers/actions/frames.js';
import { NodeLinks } from '../../workers/actions/links.js';
import {
  LATEST_FD,
  MESSAGES_FD,
  OPERATIONS_FD,
  type AttemptOperation,
  type FromChild,
  type ToChild,
} from '../../workers/actions/protocol.js';
import { graceOf, outcomeOf, timeoutOf, type Attempt, type Execution, type Outcome } from './attempt.js';
import { type BridgePorts, ServiceBridge } from './service-bridge.js';

const PING_INTERVAL_MS = 500;
/** After more than this many missed pings, the process counts as busy: it computes or blocks. */
const BUSY_PINGS = 2;
/**
 * After more than this many missed pings, a process without attempts is killed, because it is blocked by work that has
 * outlived its attempt.
 */
const STUCK_PINGS = 10;
const LOAD_PINGS = 30_000 / PING_INTERVAL_MS;
const IDLE_PINGS = (5 * 60_000) / PING_INTERVAL_MS;
/** For the `stop` of all services of a process. */
const STOP_TIMEOUT_MS = 2000;

export interface ProcessOwner extends BridgePorts {
  readonly engine: EngineDescription;
  readonly timers: Timers;
  hostOf(service: number): ClientHost;
  loaded(): void;
  /** Called if the process cannot load the code of this node. */
  unusable(reason: string): void;
  timedOut(attempt: Attempt): void;
  ended(attempt: Attempt, outcome: Outcome): void;
  /** Called when the process may be able to take an attempt that it could not take before. */
  changed(): void;
}

/** One child process that runs attempts. A crash or a hang there affects only those attempts. */
export class ActionProcess {
  hasEnded = false;
  /** False while the child loads the engine's code. */
  isReady = false;
  private readonly child: ChildProcess;
  private readonly running = new Map<number, Attempt>();
  private readonly services: ServiceBridge;
  private readonly links: NodeLinks;
  private readonly pinger: Timer;
  private lastAttempt = 0;
  /** The attempt that has not yet returned to the event loop since its start. */
  private starting: number | undefined;
  /** The attempt whose callback has begun last, or 0 if that callback belongs to none. */
  private latest = 0;
  /** For how long each attempt has blocked the process since its last answer to a ping. */
  private readonly blockedMs = new Map<number, number>();
  private isRetiring = false;
  private hasAborted = false;
  private unansweredPings = 0;
  private idlePings = 0;
  private stopping: Promise<void> | undefined;
  private stopped: (() => void) | undefined;

  /** @throws Error if the system refuses a process at once */
  constructor(
    private readonly owner: ProcessOwner,
    code: LoadedCode,
  ) {
    this.child = spawnChild('actions', code, ['inherit', 'inherit', 'pipe', 'pipe', 'pipe'], heapFlags());
    this.services = new ServiceBridge(
      owner,
      (message) => this.send(message),
      () => this.stop('its node is stopping'),
    );
    this.links = new NodeLinks(
      (service) => owner.hostOf(service),
      (event) => this.send(event),
    );
    this.pinger = owner.timers.timer(() => this.ping());
    this.child.on('error', ({ message }) => this.end(`its process cannot start: ${message}`));
    // Not `close`: a process that an action has started may hold the descriptors.
    this.child.on('exit', (status, signal) => {
      const hint = signal === 'SIGABRT' ? ', probably because its heap was full' : '';
      setImmediate(() => this.end(`its process has ended with ${signal ?? `exit code ${status}`}${hint}`));
    });
    this.read<FromChild>(MESSAGES_FD, (message) => this.receive(message));
    this.read<AttemptOperation>(OPERATIONS_FD, (operation) =>
      this.services.perform(operation, (outcome) => this.stream(OPERATIONS_FD)!.write(frameOf(outcome))),
    );
    this.listen(
      LATEST_FD,
      (words) => (this.latest = words.length < 4 ? 0 : words.readInt32LE(words.length - 4)),
    );
    this.send({ kind: 'begin', engine: owner.engine, dependent: this.services.packDependent() });
    this.ping();
  }

  /** Whether the process responds, and may run further attempts. */
  get isOpen(): boolean {
    const isClosing = this.hasEnded || this.isRetiring || this.stopping !== undefined;
    return this.isReady && !isClosing && !this.isIsolating && this.unansweredPings <= BUSY_PINGS;
  }

  /** Whether the process runs an attempt that must not share it. Such an attempt is the only one. */
  get isIsolating(): boolean {
    return this.running.size === 1 && this.running.get(this.lastAttempt)?.isIsolated === true;
  }

  get isStarting(): boolean {
    return this.starting !== undefined;
  }

  get isEmpty(): boolean {
    return this.running.size === 0;
  }

  start(attempt: Attempt, order: AttemptOrder): Execution {
    const number = ++this.lastAttempt;
    this.running.set(number, attempt);
    this.idlePings = 0;
    if (!order.isShort) this.starting = number;
    try {
      this.send({ kind: 'start', attempt: number, order, ...this.services.begin(number) });
    } catch (error) {
      // The pool expects no outcome during the start.
      queueMicrotask(() => this.finish(number, failureOf(error)));
    }
    return {
      abort: (reason) => {
        this.hasAborted = true;
        this.send({ kind: 'abort', attempt: number, reason });
        this.services.end(number, undefined);
      },
      evict: () => {
        this.isRetiring = true;
        this.retire();
      },
    };
  }

  /**
   * Lets the services of the process stop, and ends it.
   * @param keepsPrograms whether the programs that its actions have started may live on
   */
  async stop(reason: string, keepsPrograms = false): Promise<void> {
    if (this.isReady && !this.hasEnded && this.services.hasPerProcess)
      await (this.stopping ??= new Promise((resolve) => {
        // The timers of an engine end with it.
        const timer = setTimeout(resolve, STOP_TIMEOUT_MS);
        this.stopped = () => resolve(clearTimeout(timer));
        this.send({ kind: 'stop' });
      }));
    this.end(reason, () => ({ kind: 'interrupted', error: reason }), keepsPrograms);
  }

  /** Ends a retiring process as soon as that harms no attempt that is worth waiting for. */
  private retire(): void {
    if (this.isRetiring && [...this.running.values()].every(({ isExpendable }) => isExpendable))
      void this.stop('its process was ended');
  }

  private finish(number: number, failure: AttemptFailure | undefined): void {
    const attempt = this.running.get(number);
    if (attempt === undefined) return;
    this.running.delete(number);
    this.owner.ended(attempt, outcomeOf(this.services.end(number, failure)));
    this.started(number);
  }

  private started(number: number): void {
    if (this.starting === number) this.starting = undefined;
    this.owner.changed();
  }

  /** @param blame returns the outcome of each attempt. By default, an attempt has failed only if it ran alone. */
  private end(error: string, blame?: (attempt: Attempt) => Outcome, keepsPrograms = false): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    if (keepsPrograms) this.child.kill('SIGKILL');
    else killGroup(this.child);
    for (const stream of this.child.stdio ?? []) stream?.destroy();
    this.pinger.stop();
    this.links.close();
    this.services.close();
    this.stopped?.();
    if (!this.isReady) this.owner.unusable(error);
    const attempts = [...this.running.values()];
    this.running.clear();
    const doubt = `${error}; another job in that process may be the cause`;
    const crash: Outcome =
      attempts.length > 1 ? { kind: 'interrupted', error: doubt } : { kind: 'failed', error };
    for (const attempt of attempts)
      this.owner.ended(attempt, blame?.(attempt) ?? { ...crash, isolate: true });
    this.owner.changed();
  }

  /** Returns undefined if the system had no file descriptors left. The child's `error` event then follows. */
  private stream(fd: number): Socket | undefined {
    return this.child.stdio?.[fd] as Socket | undefined;
  }

  /** Ignores the errors of the stream, because the exit of the child says more. */
  private listen(fd: number, take: (chunk: Buffer) => void): void {
    const stream = this.stream(fd)?.unref();
    stream?.on('error', () => undefined).on('data', take);
  }

  private read<T>(fd: number, take: (value: T) => void): void {
    const frames = new FrameParser<T>();
    this.listen(fd, (chunk) => {
      try {
        for (const value of frames.take(chunk)) if (!this.hasEnded) take(value);
      } catch (error) {
        this.end(`its process has sent nonsense: ${explain(error)}`);
      }
    });
  }

  private receive(message: FromChild): void {
    switch (message.kind) {
      case 'pong':
        this.unansweredPings = 0;
        this.blockedMs.clear();
        if (!this.isReady) this.owner.loaded();
        this.isReady = true;
        return this.owner.changed();
      case 'started':
        return this.started(message.attempt);
      case 'timedOut':
        if (this.running.has(message.attempt)) this.owner.timedOut(this.running.get(message.attempt)!);
        return;
      case 'ended':
        return this.finish(message.attempt, message.failure);
      case 'stopped':
        return this.stopped?.();
      case 'strayError':
        return this.owner.strayError(message.error, message.action);
      case 'unusable':
        return this.end(message.reason);
      default:
        return 'link' in message ? this.links.receive(message) : this.services.receive(message);
    }
  }

  private send(message: ToChild): void {
    const stream = this.stream(MESSAGES_FD);
    if (this.hasEnded || stream === undefined) return;
    stream.write(frameOf(message));
    if (stream.writableLength > MAX_FRAME_BYTES) this.end('its process does not read');
  }

  private ping(): void {
    this.pinger.start(PING_INTERVAL_MS);
    if (this.unansweredPings++ === 0) this.send({ kind: 'ping' });
    else this.blocked();
    this.retire();
    if (this.running.size > 0) return;
    if (this.unansweredPings > (this.isReady ? STUCK_PINGS : LOAD_PINGS))
      this.end('its process does not answer');
    // An action that has succeeded may have left a program running on purpose.
    else if (++this.idlePings > IDLE_PINGS) void this.stop('it is not needed', !this.hasAborted);
  }

  /** Kills the process once a single attempt has blocked it for its timeout and its grace period. No signal reaches it. */
  private blocked(): void {
    const { latest, running } = this;
    const blockedMs = (this.blockedMs.get(latest) ?? 0) + PING_INTERVAL_MS;
    this.blockedMs.set(latest, blockedMs);
    const culprit = running.get(latest);
    const suspects = culprit === undefined ? [...running.values()] : [culprit];
    if (suspects.length === 0 || suspects.some(({ action }) => blockedMs <= action.timeout + graceOf(action)))
      return;
    if (culprit === undefined) return this.end('its process does not answer');
    const error = `the action ${culprit.action.name} has blocked its process`;
    this.end(error, (attempt) =>
      attempt === culprit ? { ...timeoutOf(culprit.action), isolate: true } : { kind: 'interrupted', error },
    );
  }
}
