import {
  CHANNEL_FD,
  type Clock,
  type Logger,
  type ProcessEnd,
  type ProcessGroup,
  type ProcessIdentity,
  type ProcessLease,
  type ProcessListener,
  type Processes,
  type Timer,
  type Timers,
} from '@coterie/sdk';
import { ChannelProtocol } from './channel-protocol.js';
import { Variable } from './channel.js';
import { describeEnd } from './describe-end.js';
import { isProgramMissing } from './start-failure.js';
import type { SupervisionTerms } from './terms.js';
import { Uptime } from './uptime.js';

/**
 * The phase of a supervised program. The less obvious phases are:
 * - `waiting`: the program is waiting for quorum.
 * - `queued`: the program is waiting for its turn to start, or for another program.
 * - `ending`: the program was asked to stop, or the leader of its process group exited before the rest of the group.
 * - `pausing`: the program is waiting to be restarted.
 */
export type Phase = 'waiting' | 'queued' | 'running' | 'ending' | 'pausing' | 'ended' | 'failed';

/** The reason why a running program was asked to end. */
type EndReason = 'stop' | 'quorum' | 'unhealthy' | 'failed' | 'renewal';

/** The interval at which a process group is polled after its leader has exited. */
const CHECK_INTERVAL_MS = 50;
/**
 * The fraction of `killTimeout` during which a program may stop its worker processes itself. PostgreSQL, for example,
 * lets its workers finish their queries first.
 */
const WORKER_DELAY_SHARE = 0.8;
const COMPLETED = 'it has ended by itself';

export interface SupervisionPorts {
  readonly processes: Processes;
  readonly timers: Timers;
  readonly clock: Clock;
  readonly log: Pick<Logger, 'error' | 'warn' | 'info'>;
  readonly quorate: () => boolean;
  /** Returns whether quorum will last until the program has ended, because a stopping daemon is waiting for it. */
  readonly isQuorumHeld?: () => boolean;
  /**
   * Returns the time at which a program that requires quorum must stop, unless {@link Supervision.extendLease} is
   * called before then.
   */
  readonly leaseUntil: () => number;
  /** Whether to keep retrying if the executable does not exist, because it may be installed later. */
  readonly awaitsProgram: boolean;
  /** Called when a public property of {@link Supervision} has changed. */
  readonly changed: () => void;
  readonly messageReceived: () => void;
  /** Returns the name of a program that must become ready before this program starts, if there is one. */
  readonly dependency?: () => string | undefined;
  /** Calls `spawn` when it is this program's turn to start. By default, the program starts immediately. */
  readonly schedule?: (spawn: () => void) => void;
  /** Returns additional environment variables for the next process. */
  readonly variables?: () => Readonly<Record<string, string>> | undefined;
  readonly output?: (lines: readonly string[], dropped: number) => void;
  readonly runEnded?: () => void;
}

/**
 * Keeps one program running according to its {@link SupervisionTerms}. This corresponds to the parent process in
 * corosync's SAM (sam_parent_handler in lib/sam.c).
 */
export class Supervision {
  phase: Phase = 'ended';
  /** A human-readable reason for the current phase. It is empty while the program is running. */
  reason = '';
  /** The number of times that the program has been started, as an unsigned 32-bit integer. */
  instance = 0;
  restarts = 0;
  /** In the phase `pausing`, the time in milliseconds from the program's end to its next start. */
  pause = 0;
  /** How the most recent process ended. */
  end: ProcessEnd | undefined;
  /**
   * Whether missing heartbeats and unexpected exits count as failures. For a program that registers itself, this is
   * true only between its `start` and `stop` messages. For other programs, it is true from the moment they start.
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
  private uptime = new Uptime(0);
  /**
   * The time at which the heartbeat timeout expires. It is undefined once the timeout has been extended to allow for a
   * pause of the supervisor.
   */
  private silentAt: number | undefined;
  private leasedUntil: number | undefined;
  private failuresInARow = 0;
  private warnSignal: string;
  private finished: (() => void)[] = [];
  private readonly steady: (() => void)[] = [];
  private readonly protocol = new ChannelProtocol({
    start: () => this.beginChecking(),
    stop: () => this.endChecking(),
    failed: () => this.markFailed(),
    warn: (signal) => {
      this.warnSignal = signal;
      this.extendLease();
    },
  });
  private readonly listener: ProcessListener = {
    identified: () => this.enter(this.phase, this.reason),
    line: (text) => this.line(text),
    output: (lines, dropped) => this.ports.output?.(lines, dropped),
    ended: (end) => this.ended(end),
    emptied: () => {
      if (this.phase === 'ending' && !this.leaderLives) this.checkGroup();
    },
  };

  constructor(
    private terms: SupervisionTerms,
    private readonly ports: SupervisionPorts,
  ) {
    this.warnSignal = terms.warnSignal;
    this.timer = ports.timers.timer(() => this.expired());
  }

  /** True if no process of the group is alive and none will be started. */
  get idle(): boolean {
    return this.phase === 'ended' || this.phase === 'failed';
  }

  /** True if the program has ended successfully without being asked to stop. */
  get completed(): boolean {
    return this.phase === 'ended' && this.reason === COMPLETED;
  }

  /** True while a new process is starting and the keeper has not yet reported its process id. */
  get starting(): boolean {
    return this.group?.pid === 0;
  }

  /** The leader of the program's process group, or undefined if there is none. */
  get process(): ProcessIdentity | undefined {
    return this.starting ? undefined : this.group;
  }

  start(): void {
    // The program is being stopped, so start it again after it has ended.
    if (this.phase === 'ending' && !this.wanted) return this.restart(this.reason);
    if (!this.idle) return;
    this.wanted = true;
    this.failuresInARow = 0;
    this.launch();
  }

  /** Clears the phase `failed` without starting the program. A singleton uses this when it becomes a standby. */
  forgetFailure(): void {
    if (this.phase === 'failed') this.enter('ended', 'stopped');
  }

  /** Takes over a process that an earlier supervisor started. Returns false if that process has already ended. */
  adopt(identity: ProcessIdentity, instance: number): boolean {
    this.group = this.ports.processes.adopt(identity, this.listener);
    if (this.group === undefined) return false;
    this.instance = instance;
    this.wanted = this.leaderLives = this.checking = true;
    this.uptime = new Uptime(this.ports.clock.now());
    this.enter('running', '');
    return true;
  }

  /**
   * Stops the program and its whole process group. Resolves when all of these processes have ended.
   * @param grace the time in milliseconds until SIGKILL is sent, if that is sooner than `killTimeout` allows
   */
  stop(grace = Infinity): Promise<void> {
    if (this.idle) return Promise.resolve();
    this.wanted = false;
    const done = new Promise<void>((resolve) => this.finished.push(resolve));
    if (this.phase === 'running') this.warn('stop', 'it is told to stop');
    const killAt = this.ports.clock.now() + grace;
    if (this.phase !== 'ending') this.finish('ended', 'stopped');
    else if (killAt < this.killAt) {
      this.killAt = killAt;
      this.timer.start(grace);
    }
    return done;
  }

  /** Kills the process group immediately. Use this when there is no time for an orderly stop. */
  kill(): void {
    this.wanted = false;
    this.timer.stop();
    this.group?.signal('SIGKILL');
  }

  /** Ends the program if it runs, and starts it again. */
  restart(why: string): void {
    this.wanted = true;
    this.failuresInARow = 0;
    if (this.phase === 'running') this.warn('renewal', why);
    else if (this.phase === 'ending') this.endReason = 'renewal';
    else this.launch();
  }

  /** Applies new terms. Terms that affect the process itself take effect when the program next starts. */
  update(terms: SupervisionTerms): void {
    const before = this.terms;
    this.terms = terms;
    // If the program has chosen its own warning signal, keep that signal.
    if (this.warnSignal === before.warnSignal) this.warnSignal = terms.warnSignal;
    if (terms.requiresQuorum && !before.requiresQuorum) this.quorumChanged();
    this.extendLease();
  }

  /** Records a successful health check. */
  passed(): void {
    this.uptime.passed(this.ports.clock.now());
  }

  /** Stops a running program because it has failed a health check. */
  fail(why: string): void {
    if (this.phase !== 'running') return;
    this.uptime.failedCheck();
    this.warn('unhealthy', why);
  }

  /** Starts the program if nothing holds it back any more. */
  resume(): void {
    if (this.phase === 'waiting' || this.phase === 'queued') this.launch();
  }

  /** Calls `listener` as soon as no process is being started or ended. */
  whenSteady(listener: () => void): void {
    if (this.starting || this.phase === 'ending') this.steady.push(listener);
    else listener();
  }

  /** Sends the current lease to the keeper, which stops the program if the lease expires. */
  extendLease(): void {
    const before = this.leasedUntil;
    if (this.group === undefined || (before === undefined && !this.needsQuorum)) return;
    const lease = this.nextLease();
    this.group.lease?.(lease);
    // Check for expiry after the renewal. If the keeper has already seen the lease expire, this check sees it too, so
    // the program's exit is not mistaken for a failure of the program.
    if (this.phase === 'running' && this.hasPassed(before)) this.warn('quorum', 'its lease has expired');
  }

  quorumChanged(): void {
    if (!this.terms.requiresQuorum) return;
    if (!this.ports.quorate()) {
      if (this.phase === 'running' && this.needsQuorum) this.warn('quorum', 'quorum is lost');
    } else if (this.phase === 'waiting') this.launch();
    else if (this.startAsked) this.beginChecking();
  }

  private get blocked(): boolean {
    return this.terms.requiresQuorum && !this.ports.quorate();
  }

  /** As with libsam, a registered program needs no quorum before `start` and after `stop`. */
  private get needsQuorum(): boolean {
    return this.terms.requiresQuorum && (this.checking || this.terms.health !== 'library');
  }

  private hasPassed(deadline: number | undefined): boolean {
    return deadline !== undefined && this.ports.clock.now() >= deadline;
  }

  private nextLease(): ProcessLease | undefined {
    const { killTimeout, lockGrace = Infinity, health } = this.terms;
    this.leasedUntil = this.needsQuorum ? this.ports.leaseUntil() : undefined;
    if (this.leasedUntil === undefined) return undefined;
    return {
      duration: Math.max(0, this.leasedUntil - this.ports.clock.now()),
      signal: this.warnSignal,
      grace: Math.min(killTimeout, lockGrace),
      watchesChannel: health === 'library',
    };
  }

  private launch(): void {
    const restarts = this.phase === 'pausing';
    this.timer.stop();
    this.endReason = this.end = undefined;
    this.phase = 'queued';
    this.reason = 'it is about to start';
    if (this.ports.schedule === undefined) this.spawn();
    else this.ports.schedule(this.spawn);
    // While a restart is waiting for its turn, the record keeps showing the failure that caused it.
    if (this.phase === 'queued' && !restarts) this.enter('queued', this.reason);
  }

  private readonly spawn = (): void => {
    if (this.phase !== 'queued' || !this.wanted) return;
    const { command, user, environment, directory, login, health, interval, warnSignal } = this.terms;
    if (health !== 'library' && this.blocked) return this.enter('waiting', 'it waits for quorum');
    const dependency = this.ports.dependency?.();
    if (dependency !== undefined) return this.enter('queued', `it waits for ${dependency}`);
    this.instance = (this.instance + 1) >>> 0;
    this.warnSignal = warnSignal;
    this.uptime = new Uptime(this.ports.clock.now());
    this.checking = health !== 'library';
    const channel = health !== 'exit';
    const variables = {
      ...this.ports.variables?.(),
      [Variable.instance]: `${this.instance}`,
      ...(channel ? { [Variable.descriptor]: `${CHANNEL_FD}`, [Variable.interval]: `${interval}` } : {}),
    };
    this.leaderLives = true;
    const keeper = {
      followsDaemon: health !== 'library',
      capturesOutput: this.terms.capturesOutput ?? false,
      lease: this.nextLease(),
    };
    this.group = this.ports.processes.start(
      { command, user, environment: { ...environment, ...variables }, directory, login, channel, keeper },
      this.listener,
    );
    this.watch();
    this.enter('running', '');
  };

  private enter(phase: Phase, reason: string): void {
    this.phase = phase;
    this.reason = reason;
    if (this.starting) return;
    this.ports.changed();
    for (const listener of this.steady.splice(0)) this.whenSteady(listener);
  }

  /** Restarts the heartbeat timeout. */
  private watch(): void {
    const { health, interval } = this.terms;
    if (!this.checking || health === 'exit' || !(interval > 0)) return;
    this.silentAt = this.ports.clock.now() + interval;
    this.timer.start(interval);
  }

  /**
   * Handles the heartbeat timeout. If the supervisor itself was paused, heartbeats may be waiting unread. The timeout
   * is therefore extended once, by the time that the timer was late, before the program counts as failed.
   */
  private silent(): void {
    const { silentAt } = this;
    const { interval } = this.terms;
    this.silentAt = undefined;
    if (silentAt === undefined) this.fail(`no heartbeat for ${interval} ms`);
    else this.timer.start(Math.max(0, Math.min(interval, this.ports.clock.now() - silentAt)));
  }

  private note(event: string): void {
    const { process } = this;
    this.ports.log.info(process === undefined ? event : `process ${process.pid}: ${event}`);
  }

  private warn(endReason: EndReason, why: string): void {
    this.endReason = endReason;
    this.startAsked = false;
    this.note(why);
    this.sendWarning();
    this.timer.start(this.terms.killTimeout);
    this.enter('ending', why);
  }

  private sendWarning(): void {
    const { killTimeout, workerDelay = killTimeout * WORKER_DELAY_SHARE } = this.terms;
    this.killAt = this.ports.clock.now() + killTimeout;
    // After quorum is lost, the workers must not finish their jobs, so they receive the signal immediately.
    const isUrgent = this.endReason === 'quorum' && !this.ports.isQuorumHeld?.();
    this.group?.signal(this.warnSignal, isUrgent ? 0 : workerDelay);
  }

  private expired(): void {
    if (this.phase === 'pausing') this.launch();
    else if (this.phase === 'running') this.silent();
    else if (this.phase === 'ending') this.checkGroup();
  }

  /**
   * Checks whether the whole process group has ended, and kills the remaining processes once the deadline has passed.
   */
  private checkGroup(): void {
    if (!this.leaderLives && !this.group?.signal(undefined)) return this.settle();
    if (this.ports.clock.now() >= this.killAt) {
      this.group?.signal('SIGKILL');
      // The remaining processes cannot run after SIGKILL. Without a keeper, they may stay zombies forever, so do not
      // wait for them to disappear.
      if (!this.leaderLives && this.group?.keeper === undefined) return this.settle();
    }
    this.timer.start(CHECK_INTERVAL_MS);
  }

  private ended(end: ProcessEnd): void {
    this.leaderLives = false;
    this.end = end;
    const { health, interval, hasHealthCommand = false } = this.terms;
    this.uptime.exited(this.ports.clock.now(), hasHealthCommand || (health === 'pipe' && interval > 0));
    if (this.phase === 'running' && this.hasPassed(this.leasedUntil)) {
      this.endReason = 'quorum';
      this.note('its lease has expired');
    }
    if (end.kind !== 'not-started') this.note(`it ${describeEnd(end)}`);
    this.timer.stop();
    if (!this.group?.signal(undefined)) return this.settle();
    if (this.phase !== 'ending') {
      this.sendWarning();
      this.enter('ending', 'processes that it has started are told to end');
      this.note(this.reason);
    }
    this.timer.start(CHECK_INTERVAL_MS);
  }

  /** Decides whether to restart the program, after its whole process group has ended. */
  private settle(): void {
    const failure = this.failure();
    const { endReason } = this;
    this.group = undefined;
    this.startAsked = this.checking = false;
    this.ports.runEnded?.();
    const { policy, lockGrace } = this.terms;
    if (!this.wanted) this.finish('ended', 'stopped');
    else if (endReason === 'renewal') {
      this.notifyFinished();
      this.launch();
    } else if (endReason === 'quorum') {
      if (policy !== 'quit' || lockGrace !== undefined) this.launch();
      else this.finish('failed', 'quorum was lost');
    } else if (failure === undefined) this.finish('ended', COMPLETED);
    else if (policy === 'quit' || endReason === 'failed' || this.missing) this.finish('failed', failure);
    else this.retry(failure);
  }

  /**
   * True if the executable was not found at the first start and is not expected to be installed later. Its name is then
   * probably misspelled.
   */
  private get missing(): boolean {
    const { end } = this;
    const first = this.instance === 1 && !this.ports.awaitsProgram;
    return first && end?.kind === 'not-started' && isProgramMissing(end);
  }

  /** Returns the reason why the program's end counts as a failure, or undefined if it does not. */
  private failure(): string | undefined {
    const { end, endReason } = this;
    const { policy, health } = this.terms;
    if (endReason === 'unhealthy' || endReason === 'failed') return this.reason;
    const succeeded = end?.kind === 'exit' && end.code === 0 && health !== 'library';
    const expected = end?.kind !== 'not-started' && (succeeded || !this.checking);
    return expected && policy !== 'always' ? undefined : `it ${describeEnd(end)}`;
  }

  private retry(failure: string): void {
    const { backoff, backoffMax, maxRestarts } = this.terms;
    if (this.uptime.value > backoffMax) this.failuresInARow = 0;
    if (this.failuresInARow >= maxRestarts) {
      const restarts = maxRestarts === 1 ? '1 restart' : `${maxRestarts} consecutive restarts`;
      return this.finish('failed', `${failure}, after ${restarts}`);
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

  /** Any line counts as a heartbeat, even if the protocol refuses it. */
  private line(text: string): void {
    this.passed();
    this.ports.messageReceived();
    if (this.phase === 'running' && this.timer.running) this.watch();
    this.protocol.receive(text, (answer) => this.group?.say(answer));
  }

  /** Handles the program's `start` message. The program receives the response when it is allowed to continue. */
  private beginChecking(): void {
    if (this.phase !== 'running') return;
    this.startAsked = this.blocked;
    if (!this.startAsked) {
      this.checking = true;
      this.watch();
      this.extendLease();
      this.group?.say('ok');
    }
    this.ports.changed();
  }

  /** Handles the program's `stop` message. */
  private endChecking(): void {
    if (this.phase === 'running') this.timer.stop();
    this.checking = this.startAsked = false;
    this.extendLease();
    this.ports.changed();
  }

  /** Kills the program without a warning and does not restart it, as sam_mark_failed does. */
  private markFailed(): void {
    if (this.phase !== 'running') return;
    this.endReason = 'failed';
    this.killAt = this.ports.clock.now();
    this.enter('ending', 'it reported a failure');
    this.checkGroup();
  }
}
