import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { attempt, type Timer, type Timers } from '@coterie/contract';
import type { EngineDescription } from '../../definition/spec.js';
import type { ClientHost } from '../../client/host.js';
import { killGroup, spawnChild } from '../../workers/child.js';
import type { LoadedCode } from '../../workers/launch.js';
import { explain } from '../../handlers/explain.js';
import type { Abort, Ended } from '../../workers/actions/attempt.js';
import type { AttemptOrder } from '../../workers/actions/context.js';
import { FrameParser, MAX_FRAME_BYTES, frameOf } from '../../workers/actions/frames.js';
import { NodeLinks } from '../../workers/actions/links.js';
import { MESSAGES_FD, OPERATIONS_FD, type FromChild, type ToChild } from '../../workers/actions/protocol.js';
import { RemoteObjects, type Operation, type Outcome } from '../../workers/actions/remote-objects.js';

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

export interface ProcessOwner {
  readonly engine: EngineDescription;
  readonly code: LoadedCode;
  readonly timers: Timers;
  injected(): object;
  hostOf(service: number): ClientHost;
  strayError(error: string): void;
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
  private readonly objects = new RemoteObjects((message) => this.send(message));
  private readonly links: NodeLinks;
  private readonly pinger: Timer;
  private lastAttempt = 0;
  private hasAborted = false;
  private unansweredPings = 0;
  private idlePings = 0;

  /** @throws Error if the system refuses a process at once */
  constructor(private readonly owner: ProcessOwner) {
    this.child = spawnChild('actions', owner.code, ['inherit', 'inherit', 'pipe', 'pipe']);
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
    this.read<Operation>(OPERATIONS_FD, (operation) => this.answer(this.objects.perform(operation)));
    const injected = Object.entries(owner.injected()).map(
      ([key, value]) => [key, this.objects.share(value)] as const,
    );
    this.send({ kind: 'begin', engine: owner.engine, injected });
    this.ping();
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
    if (this.isReady) this.send({ kind: 'start', attempt, order });
    return (reason) => {
      if (!this.running.delete(attempt)) return;
      this.hasAborted = true;
      this.send({ kind: 'abort', attempt, reason });
    };
  }

  /** @param keepsPrograms whether the programs that its actions have started may live on */
  end(error: string, keepsPrograms = false): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    if (keepsPrograms) this.child.kill('SIGKILL');
    else killGroup(this.child);
    for (const stream of this.child.stdio ?? []) stream?.destroy();
    this.pinger.stop();
    this.links.close();
    this.objects.close();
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
      case 'ended': {
        const { ended } = this.running.get(message.attempt) ?? {};
        this.running.delete(message.attempt);
        return ended?.(message.failure);
      }
      case 'strayError':
        return this.owner.strayError(message.error);
      case 'unusable':
        return this.end(message.reason);
      default:
        return 'link' in message ? this.links.receive(message) : this.objects.receive(message);
    }
  }

  private loaded(): void {
    this.isReady = true;
    this.owner.loaded();
    for (const [attempt, { order }] of this.running) this.send({ kind: 'start', attempt, order });
  }

  private answer(outcome: Outcome): void {
    const refusal: Outcome = {
      threw: true,
      value: { as: 'copy', value: new TypeError('the result cannot be copied') },
    };
    this.stream(OPERATIONS_FD)!.write(attempt(() => frameOf(outcome)) ?? frameOf(refusal));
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
    else if (++this.idlePings > IDLE_PINGS) this.end('it is not needed', !this.hasAborted);
  }
}
