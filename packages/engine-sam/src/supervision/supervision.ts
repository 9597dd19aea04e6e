import { constants } from 'node:os';
import {
  CHANNEL_FD,
  type Clock,
  type Logger,
  type ProcessEnd,
  type ProcessGroup,
  type ProcessIdentity,
  type Processes,
  type Timer,
  type Timers,
} from '@coterie/sdk';
import { DATA_LIMIT, Variable } from './channel.js';
import type { Terms } from './terms.js';

/**
 * In `ending`, the program was asked to stop, or its group leader has exited before the rest of the group. In
 * `pausing`, it waits for its restart.
 */
export type Phase = 'waiting' | 'running' | 'ending' | 'pausing' | 'ended' | 'failed';

/** The reason why a running program was asked to end. */
type EndReason = 'stop' | 'quorum' | 'silence' | 'failed' | 'renewal';

/** The interval at which a process group is polled after its leader has exited. */
const CHECK_INTERVAL_MS = 50;
/** The system's errors for a program that does not exist or cannot be executed. */
const NO_PROGRAM = /\b(ENOENT|ENOTDIR|EACCES|ENOEXEC|EISDIR|ELOOP|ENAMETOOLONG)\b/;

export interface SupervisionPorts {
  readonly processes: Processes;
  readonly timers: Timers;
  readonly clock: Clock;
  readonly log: Pick<Logger, 'error' | 'warn' | 'info'>;
  readonly quorate: () => boolean;
  /** Whether to try again if the program does not exist. It may be installed later. */
  readonly awaitsProgram: boolean;
  /** Called when a public property of {@link Supervision} has changed. */
  readonly changed: () => void;
  /** Called when the program has sent a message. */
  readonly messageReceived: () => void;
}

/** Keeps one program running on its terms, as SAM's parent process does (sam_parent_handler in lib/sam.c). */
export class Supervision {
  phase: Phase = 'ended';
  /** The reason for the phase, in words; '' while the program runs. */
  reason = '';
  /** The number of starts, u32. */
  instance = 0;
  restarts = 0;
  /** In the phase `pausing`, the time in milliseconds from the program's end to its next start. */
  pause = 0;
  /** How the last process has ended. */
  end: ProcessEnd | undefined;
  /**
   * Whether silence and any end count as failures. With a channel, this is so between `start` and `stop`, and otherwise
   * always.
   */
  checking = false;
  /** True while the program has sent `start` and waits for quorum. */
  startAsked = false;
  private readonly timer: Timer;
  private group: ProcessGroup | undefined;
  private leaderLives = false;
  private endReason: EndReason | undefined;
  private wanted = false;
  private killAt = 0;
  private startedAt = 0;
  private failuresInARow = 0;
  private warnSignal: string;
  private stored: Uint8Array | undefined;
  private finished: (() => void)[] = [];

  constructor(
    private terms: Terms,
    private readonly ports: SupervisionPorts,
  ) {
    this.warnSignal = terms.warnSignal;
    this.timer = ports.timers.timer(() => this.expired());
  }

  /** True if no process of the group is alive and none will be started. */
  get idle(): boolean {
    return this.phase === 'ended' || this.phase === 'failed';
  }

  /** The leader of the group; undefined if there is none. */
  get process(): ProcessIdentity | undefined {
    return this.group;
  }

  start(): void {
    // The program is about to end. It is started again after that.
    if (this.phase === 'ending' && !this.wanted) return this.renew(this.terms);
    if (!this.idle) return;
    this.wanted = true;
    this.failuresInARow = 0;
    this.launch();
  }

  /** Continues with a process that an earlier supervisor has started. Returns false if it has ended. */
  adopt(identity: ProcessIdentity, instance: number): boolean {
    this.group = this.ports.processes.adopt(identity, { ended: (end) => this.ended(end) });
    if (this.group === undefined) return false;
    this.instance = instance;
    this.wanted = this.leaderLives = this.checking = true;
    this.startedAt = this.ports.clock.now();
    this.enter('running', '');
    return true;
  }

  /** Ends the program and its whole group. Resolves when they are gone. */
  stop(): Promise<void> {
    if (this.idle) return Promise.resolve();
    this.wanted = false;
    const done = new Promise<void>((resolve) => this.finished.push(resolve));
    if (this.phase === 'running') this.warn('stop', 'it is told to stop');
    else if (this.phase !== 'ending') this.finish('ended', 'stopped');
    return done;
  }

  /** Kills the group at once, because there is no time left. */
  kill(): void {
    this.wanted = false;
    this.timer.stop();
    this.group?.signal('SIGKILL');
  }

  /** Applies new terms: ends the program if it runs, and starts it again. */
  renew(terms: Terms): void {
    this.terms = terms;
    this.wanted = true;
    this.failuresInARow = 0;
    if (this.phase === 'running') this.warn('renewal', 'its configuration has changed');
    else if (this.phase === 'ending') this.endReason = 'renewal';
    else this.launch();
  }

  /** Quorum was gained or lost. */
  quorumChanged(): void {
    if (!this.terms.requiresQuorum) return;
    if (!this.ports.quorate()) {
      if (this.phase === 'running' && this.checking) this.warn('quorum', 'quorum is lost');
    } else if (this.phase === 'waiting') this.launch();
    else if (this.startAsked) this.beginChecking();
  }

  private get blocked(): boolean {
    return this.terms.requiresQuorum && !this.ports.quorate();
  }

  private launch(): void {
    const { command, user, environment, health, interval, warnSignal } = this.terms;
    this.timer.stop();
    this.endReason = this.end = undefined;
    if (health !== 'library' && this.blocked) return this.enter('waiting', 'it waits for quorum');
    this.instance = (this.instance + 1) >>> 0;
    this.warnSignal = warnSignal;
    this.startedAt = this.ports.clock.now();
    this.checking = health !== 'library';
    const channel = health !== 'exit';
    const variables = {
      [Variable.instance]: `${this.instance}`,
      ...(channel ? { [Variable.descriptor]: `${CHANNEL_FD}`, [Variable.interval]: `${interval}` } : {}),
    };
    this.leaderLives = true;
    this.group = this.ports.processes.start(
      { command, user, environment: { ...environment, ...variables }, channel },
      { ended: (end) => this.ended(end), line: (text) => this.line(text) },
    );
    this.watch();
    this.enter('running', '');
  }

  private enter(phase: Phase, reason: string): void {
    this.phase = phase;
    this.reason = reason;
    this.ports.changed();
  }

  /** Restarts the heartbeat timeout. */
  private watch(): void {
    const { health, interval } = this.terms;
    if (this.checking && health !== 'exit' && interval > 0) this.timer.start(interval);
  }

  private warn(endReason: EndReason, why: string): void {
    this.endReason = endReason;
    this.startAsked = false;
    this.killAt = this.ports.clock.now() + this.terms.killTimeout;
    this.ports.log.info(`process ${this.group?.pid}: ${why}`);
    this.group?.signal(this.warnSignal);
    this.timer.start(this.terms.killTimeout);
    this.enter('ending', why);
  }

  private expired(): void {
    if (this.phase === 'pausing') this.launch();
    else if (this.phase === 'running') {
      this.warn('silence', `no heartbeat for ${this.terms.interval} ms`);
    } else if (this.phase === 'ending') this.checkGroup();
  }

  /** Checks whether the whole group has ended. Kills the rest of it when its time is over. */
  private checkGroup(): void {
    if (!this.leaderLives && !this.group?.signal(undefined)) return this.settle();
    if (this.ports.clock.now() >= this.killAt) {
      this.group?.signal('SIGKILL');
      // After SIGKILL, the rest of the group does not run again.
      if (!this.leaderLives) return this.settle();
    }
    this.timer.start(CHECK_INTERVAL_MS);
  }

  private ended(end: ProcessEnd): void {
    this.leaderLives = false;
    this.end = end;
    this.timer.stop();
    if (!this.group?.signal(undefined)) return this.settle();
    if (this.phase !== 'ending') {
      this.killAt = this.ports.clock.now() + this.terms.killTimeout;
      this.group.signal(this.warnSignal);
      this.enter('ending', 'processes that it has started are told to end');
    }
    this.timer.start(CHECK_INTERVAL_MS);
  }

  /** The whole group has ended. Decides what to do next. */
  private settle(): void {
    const failure = this.failure();
    const { endReason } = this;
    this.group = undefined;
    this.startAsked = this.checking = false;
    const { policy } = this.terms;
    if (!this.wanted) this.finish('ended', 'stopped');
    else if (endReason === 'renewal') {
      this.notifyFinished();
      this.launch();
    } else if (endReason === 'quorum') {
      if (policy === 'restart') this.launch();
      else this.finish('failed', 'quorum was lost');
    } else if (failure === undefined) this.finish('ended', 'it has ended by itself');
    else if (policy === 'quit' || endReason === 'failed' || this.missing) this.finish('failed', failure);
    else this.retry(failure);
  }

  /** True if the program has never run and is not expected to appear later. Its name is then probably misspelled. */
  private get missing(): boolean {
    const { end } = this;
    const first = this.instance === 1 && !this.ports.awaitsProgram;
    return first && end?.kind === 'not-started' && NO_PROGRAM.test(end.reason);
  }

  /** Returns why the end was a failure; undefined if it was not. */
  private failure(): string | undefined {
    const { end, endReason } = this;
    if (endReason === 'silence') return `no heartbeat for ${this.terms.interval} ms`;
    if (endReason === 'failed') return 'it reported a failure';
    if (end?.kind === 'not-started') return `it could not be started: ${end.reason}`;
    if (!this.checking) return undefined;
    if (end?.kind === 'exit' && end.code === 0 && this.terms.health !== 'library') return undefined;
    if (end?.kind === 'exit') return `it exited with code ${end.code}`;
    return end?.kind === 'signal' ? `it was killed by ${end.signal}` : 'it has ended';
  }

  private retry(failure: string): void {
    const { backoff, backoffMax, maxRestarts } = this.terms;
    if (this.ports.clock.now() - this.startedAt > backoffMax) this.failuresInARow = 0;
    if (this.failuresInARow >= maxRestarts) {
      return this.finish('failed', `${failure}, after ${maxRestarts} consecutive restarts`);
    }
    const pause = Math.min(backoffMax, backoff * 2 ** this.failuresInARow++);
    this.restarts++;
    this.ports.log.warn(`${failure}; restarting in ${pause} ms`);
    this.timer.start(pause);
    this.pause = pause;
    this.enter('pausing', failure);
  }

  private finish(phase: 'ended' | 'failed', reason: string): void {
    this.wanted = false;
    this.timer.stop();
    if (phase === 'failed') this.ports.log.error(`not restarted: ${reason}`);
    this.enter(phase, reason);
    this.notifyFinished();
  }

  private notifyFinished(): void {
    for (const resolve of this.finished.splice(0)) resolve();
  }

  private line(text: string): void {
    const [kind, argument = '', ...more] = text.trim().split(' ');
    const say = (answer: string) => this.group?.say(answer);
    this.ports.messageReceived();
    if (this.phase === 'running' && this.timer.running) this.watch();
    if (more.length > 0) return say('refused too many words');
    switch (kind) {
      case 'beat':
        return;
      case 'start':
        return this.beginChecking();
      case 'stop':
        if (this.phase === 'running') this.timer.stop();
        this.checking = this.startAsked = false;
        this.ports.changed();
        return say('ok');
      case 'failed':
        if (this.phase === 'running') this.markFailed();
        return;
      case 'warn':
        if (!Object.hasOwn(constants.signals, argument)) return say('refused no such signal');
        this.warnSignal = argument;
        return say('ok');
      case 'store':
        if (argument.length > Math.ceil(DATA_LIMIT / 3) * 4) return say('refused too much data');
        this.stored = Buffer.from(argument, 'base64');
        return say('ok');
      case 'load':
        return say(`ok ${Buffer.from(this.stored ?? []).toString('base64')}`.trimEnd());
      default:
        return say('refused unknown word');
    }
  }

  /** Called when the program has sent `start`. It gets the answer when it may continue. */
  private beginChecking(): void {
    if (this.phase !== 'running') return;
    this.startAsked = this.blocked;
    if (!this.startAsked) {
      this.checking = true;
      this.watch();
      this.group?.say('ok');
    }
    this.ports.changed();
  }

  /** Kills the program without a warning and does not restart it, as sam_mark_failed does. */
  private markFailed(): void {
    this.endReason = 'failed';
    this.killAt = this.ports.clock.now();
    this.enter('ending', 'it reported a failure');
    this.checkGroup();
  }
}
