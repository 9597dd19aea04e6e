import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import type { Timer, Timers } from '@coterie/contract';
import type { EngineDescription } from '../../definition/spec.js';
import type { ClientHost } from '../../client/host.js';
import { killGroup, spawnChild } from '../../workers/child.js';
import type { LoadedCode } from '../../workers/launch.js';
import { explain } from '../../handlers/explain.js';
import { type Abort, type AttemptFailure, type Ended, failureOf } from '../../workers/actions/attempt.js';
import type { AttemptOrder } from '../../workers/actions/context.js';
import { FrameParser, MAX_FRAME_BYTES, frameOf } from '../../workers/actions/frames.js';
import { NodeLinks } from '../../workers/actions/links.js';
import {
  MESSAGES_FD,
  OPERATIONS_FD,
  type AttemptOperation,
  type FromChild,
  type ToChild,
} from '../../workers/actions/protocol.js';
import { type BridgePorts, ServiceBridge } from './service-bridge.js';

const PING_INTERVAL_MS = 500;
/** After more than this many missed pings, the process counts as busy: it computes or blocks. */
const BUSY_PINGS = 2;
/**
 * After more than this many missed pings, a process without attempts is killed: its work has timed out, or
 * has outlived its attempt.
 */
const STUCK_PINGS = 10;
const LOAD_PINGS = 30_000 / PING_INTERVAL_MS;
const IDLE_PINGS = (5 * 60_000) / PING_INTERVAL_MS;
/** For the `stop` of all services of a process. */
const STOP_TIMEOUT_MS = 2000;

export interface ProcessOwner extends BridgePorts {
  readonly engine: EngineDescription;
  readonly code: LoadedCode;
  readonly timers: Timers;
  hostOf(service: number): ClientHost;
  loaded(): void;
  /** Called if the process cannot load the code of this node. It has not begun these attempts. */
  unusable(reason: string, attempts: readonly RunningAttempt[]): void;
}

export interface RunningAttempt {
  readonly order: AttemptOrder;
  readonly ended: Ended;
}

/** One child process that runs attempts. A crash or a hang there affects only those attempts. */
export class ActionProcess {
  hasEnded = false;
  /** False while the child loads the engine's code. */
  isReady = false;
  private readonly child: ChildProcess;
  private readonly running = new Map<number, RunningAttempt>();
  private readonly services: ServiceBridge;
  private readonly links: NodeLinks;
  private readonly pinger: Timer;
  private lastAttempt = 0;
  private hasAborted = false;
  private unansweredPings = 0;
  private idlePings = 0;
  private stopping: Promise<void> | undefined;
  private stopped: (() => void) | undefined;

  /** @throws Error if the system refuses a process at once */
  constructor(private readonly owner: ProcessOwner) {
    this.child = spawnChild('actions', owner.code, ['inherit', 'inherit', 'pipe', 'pipe']);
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
    this.child.on('exit', (code, signal) =>
      setImmediate(() => this.end(`its process has ended with ${signal ?? `exit code ${code}`}`)),
    );
    this.read<FromChild>(MESSAGES_FD, (message) => this.receive(message));
    this.read<AttemptOperation>(OPERATIONS_FD, (operation) =>
      this.services.perform(operation, (outcome) => this.stream(OPERATIONS_FD)!.write(frameOf(outcome))),
    );
    this.send({ kind: 'begin', engine: owner.engine, dependent: this.services.packDependent() });
    this.ping();
  }

  get acceptsAttempts(): boolean {
    return !this.hasEnded && this.stopping === undefined;
  }

  get isBusy(): boolean {
    return this.isReady && this.unansweredPings > BUSY_PINGS;
  }

  get load(): number {
    return this.running.size;
  }

  start(order: AttemptOrder, ended: Ended): Abort {
    const attempt = ++this.lastAttempt;
    this.running.set(attempt, { order, ended });
    this.idlePings = 0;
    if (this.isReady) this.begin(attempt, order);
    return (reason) => {
      if (!this.running.delete(attempt)) return;
      this.hasAborted = true;
      this.send({ kind: 'abort', attempt, reason });
      this.services.end(attempt, undefined);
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
    this.end(reason, keepsPrograms);
  }

  private begin(attempt: number, order: AttemptOrder): void {
    try {
      this.send({ kind: 'start', attempt, order, ...this.services.begin(attempt) });
    } catch (error) {
      // The runner expects no result during the start.
      queueMicrotask(() => this.finish(attempt, failureOf(error)));
    }
  }

  private finish(attempt: number, failure: AttemptFailure | undefined): void {
    const { ended } = this.running.get(attempt) ?? {};
    this.running.delete(attempt);
    ended?.(this.services.end(attempt, failure));
  }

  private end(error: string, keepsPrograms = false): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    if (keepsPrograms) this.child.kill('SIGKILL');
    else killGroup(this.child);
    for (const stream of this.child.stdio ?? []) stream?.destroy();
    this.pinger.stop();
    this.links.close();
    this.services.close();
    this.stopped?.();
    if (!this.isReady) return this.owner.unusable(error, this.takeRunning());
    for (const { ended } of this.takeRunning()) ended({ error, terminal: false });
  }

  private takeRunning(): RunningAttempt[] {
    const all = [...this.running.values()];
    this.running.clear();
    return all;
  }

  /** Returns undefined if the system had no file descriptors left. The child's `error` event then follows. */
  private stream(fd: number): Socket | undefined {
    return this.child.stdio?.[fd] as Socket | undefined;
  }

  private read<T>(fd: number, take: (value: T) => void): void {
    const frames = new FrameParser<T>();
    this.stream(fd)
      ?.unref()
      .on('error', () => undefined)
      .on('data', (chunk: Buffer) => {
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
        return this.isReady ? undefined : this.loaded();
      case 'ended':
        return this.finish(message.attempt, message.failure);
      case 'stopped':
        return this.stopped?.();
      case 'strayError':
        return this.owner.strayError(message.error);
      case 'unusable':
        return this.end(message.reason);
      default:
        return 'link' in message ? this.links.receive(message) : this.services.receive(message);
    }
  }

  private loaded(): void {
    this.isReady = true;
    this.owner.loaded();
    for (const [attempt, { order }] of this.running) this.begin(attempt, order);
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
    if (this.running.size > 0) return;
    if (this.unansweredPings > (this.isReady ? STUCK_PINGS : LOAD_PINGS))
      this.end('its process does not answer');
    // An action that has succeeded may have left a program running on purpose.
    else if (++this.idlePings > IDLE_PINGS) void this.stop('it is not needed', !this.hasAborted);
  }
}
