import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import type { Timer, Timers } from '@coterie/contract';
import type { EngineDescription } from '../../definition/spec.js';
import type { ClientHost } from '../../client/host.js';
import { killGroup, spawnChild } from '../../workers/child.js';
import type { LoadedCode } from '../../workers/launch.js';
import { explain } from '../../handlers/explain.js';
import { type AttemptFailure, failureOf } from '../../workers/actions/attempt.js';
import type { AttemptOrder } from '../../workers/actions/context.js';
import { FrameParser, FrameWriter, MAX_FRAME_BYTES, frameOf } from '../../workers/actions/frames.js';
import { NodeLinks } from '../../workers/actions/links.js';
import {
  MESSAGES_FD,
  OPERATIONS_FD,
  type AttemptOperation,
  type FromChild,
  type ToChild,
} from '../../workers/actions/protocol.js';
import { graceOf, outcomeOf, type Attempt, type Execution, type Outcome } from './attempt.js';
import { type BridgePorts, ServiceBridge } from './service-bridge.js';

// An attempt that blocks the event loop cannot receive its signal, and holds up the other attempts in its process. The
// node kills a blocked process once every attempt in it has been held up for its timeout and its grace period. If
// several attempts share the process, that wait is at most 60 seconds, except for jobs with `maxAttempts: 1`. Before
// the node ends the process of an attempt that ignores its signal, it waits for such jobs too, and sends new attempts
// to other processes.

const PING_INTERVAL_MS = 500;
/** After more than this many missed pings, the process counts as busy: it computes or blocks. */
const BUSY_PINGS = 2;
/**
 * After more than this many missed pings, a process without attempts is killed, because it is blocked by work that has
 * outlived its attempt.
 */
const STUCK_PINGS = 10;
/** For this long, a blocked process may hold up several attempts. */
const SHARED_BLOCK_MS = 60_000;
const LOAD_PINGS = 30_000 / PING_INTERVAL_MS;
const IDLE_PINGS = (5 * 60_000) / PING_INTERVAL_MS;
/** For the `stop` of all services of a process, and its listeners for `exit`. */
const STOP_TIMEOUT_MS = 2000;

export interface ProcessOwner extends BridgePorts {
  readonly engine: EngineDescription;
  readonly timers: Timers;
  hostOf(service: number): ClientHost;
  loaded(): void;
  /** Called if the process cannot load the code of this node. */
  unusable(reason: string): void;
  /** @param isDoubtful whether other attempts in the process may have used up the time */
  timedOut(attempt: Attempt, isDoubtful: boolean): void;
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
  private readonly writer = new FrameWriter<ToChild>((frame) => this.write(frame));
  private readonly pinger: Timer;
  private lastAttempt = 0;
  /** The attempt that has not yet returned to the event loop since its start. */
  private starting: number | undefined;
  /** For how long the process has neither answered a ping nor ended an attempt. */
  private blockedMs = 0;
  /** The attempts that the node wants to end by force. */
  private readonly evicted = new Set<Attempt>();
  private hasAborted = false;
  private unansweredPings = 0;
  private idlePings = 0;
  /** Set once the node has asked the child to exit. */
  private stopping: { readonly reason: string; readonly keepsPrograms: boolean } | undefined;
  private notifyEnd!: () => void;
  private readonly ending = new Promise<void>((resolve) => (this.notifyEnd = resolve));

  /** @throws Error if the system refuses a process at once */
  constructor(
    private readonly owner: ProcessOwner,
    code: LoadedCode,
  ) {
    this.child = spawnChild('actions', code, ['inherit', 'inherit', 'pipe', 'pipe']);
    this.services = new ServiceBridge(
      owner,
      (message) => this.writer.write(message),
      () => this.stop('its node is stopping'),
    );
    this.links = new NodeLinks(
      (service) => owner.hostOf(service),
      (event) => this.writer.write(event),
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
    this.writer.write({ kind: 'begin', engine: owner.engine, dependent: this.services.packDependent() });
    this.ping();
  }

  /** Whether the process responds, and may run further attempts. */
  get isOpen(): boolean {
    const isClosing = this.hasEnded || this.evicted.size > 0 || this.stopping !== undefined;
    return this.isReady && !isClosing && this.isolated === undefined && this.unansweredPings <= BUSY_PINGS;
  }

  /** The attempt that must not share this process, if it runs one. Such an attempt is the only one. */
  get isolated(): Attempt | undefined {
    const attempt = this.running.get(this.lastAttempt);
    return attempt?.isIsolated ? attempt : undefined;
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
      this.writer.gather({ kind: 'start', attempt: number, order, ...this.services.begin(number) });
    } catch (error) {
      // The pool expects no outcome during the start.
      queueMicrotask(() => this.finish(number, failureOf(error), false));
    }
    return {
      abort: (reason, isTimeout) => {
        const scope = this.services.scopeOf(number);
        this.hasAborted = true;
        this.writer.write({
          kind: 'abort',
          attempt: number,
          reason,
          isTimeout: isTimeout && !scope?.hasUsedKeptView,
        });
        scope?.end();
      },
      evict: () => {
        this.evicted.add(attempt);
        this.retire();
      },
    };
  }

  /**
   * Lets the process stop its services and exit, or kills it if it does not respond. Its attempts are interrupted.
   * @param keepsPrograms whether the programs that its actions have started may live on
   */
  stop(reason: string, keepsPrograms = false): Promise<void> {
    if (this.hasEnded || this.stopping !== undefined) return this.ending;
    this.stopping = { reason, keepsPrograms };
    if (!this.isReady || this.unansweredPings > BUSY_PINGS) return (this.end(reason), this.ending);
    this.writer.write({ kind: 'stop' });
    // The timers of an engine end with it.
    const timer = setTimeout(() => this.end(reason), STOP_TIMEOUT_MS);
    return this.ending.then(() => clearTimeout(timer));
  }

  /** Ends the process for an evicted attempt, as soon as that makes no other job fail for good. */
  private retire(): void {
    const { evicted, running } = this;
    if (evicted.size > 0 && [...running.values()].every((each) => evicted.has(each) || !each.isOnlyChance))
      void this.stop('its process was ended, because a job there has ignored its signal');
  }

  private finish(number: number, failure: AttemptFailure | undefined, hasSignal: boolean): void {
    const attempt = this.running.get(number);
    hasSignal ||= this.services.scopeOf(number)?.hasUsedKeptView === true;
    // A process that is stopping has aborted its attempts, so the end of the process interrupts these too.
    if (attempt === undefined || (this.stopping !== undefined && (hasSignal || failure !== undefined)))
      return;
    this.running.delete(number);
    this.evicted.delete(attempt);
    this.blockedMs = 0;
    this.services.end(number);
    this.owner.ended(attempt, outcomeOf(failure, hasSignal));
    this.started(number);
  }

  private started(number: number): void {
    if (this.starting === number) this.starting = undefined;
    this.owner.changed();
  }

  private end(cause: string): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    const { stopping } = this;
    const error = stopping?.reason ?? cause;
    if (stopping?.keepsPrograms) this.child.kill('SIGKILL');
    else killGroup(this.child);
    for (const stream of this.child.stdio ?? []) stream?.destroy();
    this.pinger.stop();
    this.links.close();
    this.services.close();
    this.notifyEnd();
    if (!this.isReady && stopping === undefined) this.owner.unusable(error);
    const attempts = [...this.running.values()];
    this.running.clear();
    const doubt = `${error}; another job in that process may be the cause`;
    const crash: Outcome =
      attempts.length > 1 ? { kind: 'interrupted', error: doubt } : { kind: 'failed', error };
    for (const attempt of attempts) {
      // After an eviction, the others run alone too, or a series of hanging jobs would never let a long one finish.
      const isolate = (this.evicted.size > 0 && attempt.phase !== 'revoked') || undefined;
      this.owner.ended(
        attempt,
        stopping ? { kind: 'interrupted', error, isolate } : { ...crash, isolate: true },
      );
    }
    this.owner.changed();
  }

  /** Returns undefined if the system had no file descriptors left. The child's `error` event then follows. */
  private stream(fd: number): Socket | undefined {
    return this.child.stdio?.[fd] as Socket | undefined;
  }

  /** Ignores the errors of the stream, because the exit of the child says more. */
  private read<T>(fd: number, take: (value: T) => void): void {
    const frames = new FrameParser<T>();
    const stream = this.stream(fd)
      ?.unref()
      .on('error', () => undefined);
    stream?.on('data', (chunk: Buffer) => {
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
        this.unansweredPings = this.blockedMs = 0;
        if (!this.isReady) this.owner.loaded();
        this.isReady = true;
        return this.owner.changed();
      case 'started':
        return this.started(message.attempt);
      case 'timedOut':
        if (this.running.has(message.attempt))
          this.owner.timedOut(this.running.get(message.attempt)!, message.isDoubtful);
        return;
      case 'ended':
        return this.finish(message.attempt, message.failure, message.hasSignal);
      case 'strayError':
        return this.owner.strayError(message.error, message.action);
      case 'unusable':
        return this.end(message.reason);
      default:
        return 'link' in message ? this.links.receive(message) : this.services.receive(message);
    }
  }

  private write(frame: Buffer): void {
    const stream = this.stream(MESSAGES_FD);
    if (this.hasEnded || stream === undefined) return;
    stream.write(frame);
    if (stream.writableLength > MAX_FRAME_BYTES) this.end('its process does not read');
  }

  private ping(): void {
    this.pinger.start(PING_INTERVAL_MS);
    if (this.unansweredPings++ === 0) this.writer.write({ kind: 'ping' });
    else this.blocked();
    this.retire();
    if (this.running.size > 0) return;
    if (this.unansweredPings > (this.isReady ? STUCK_PINGS : LOAD_PINGS))
      this.end('its process does not answer');
    // An action that has succeeded may have left a program running on purpose.
    else if (++this.idlePings > IDLE_PINGS) void this.stop('it is not needed', !this.hasAborted);
  }

  /** Kills a process that no signal reaches, once none of its attempts is worth a longer wait. */
  private blocked(): void {
    const attempts = [...this.running.values()];
    const limitOf = ({ action, isOnlyChance }: Attempt): number =>
      Math.min(
        action.timeout + graceOf(action),
        attempts.length > 1 && !isOnlyChance ? SHARED_BLOCK_MS : Infinity,
      );
    this.blockedMs += PING_INTERVAL_MS;
    if (attempts.length > 0 && attempts.every((each) => this.blockedMs > limitOf(each)))
      this.end('its process was blocked for too long');
  }
}
