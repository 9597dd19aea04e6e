import { constants } from 'node:os';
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
import { DATA_LIMIT, Variable } from './channel.js';
import { describeEnd } from './describe-end.js';
import { isProgramMissing } from './start-failure.js';
import type { SupervisionTerms } from './terms.js';
import { Uptime } from './uptime.js';

/**
 * In `ending`, the program was asked to stop, or its group leader has exited before the rest of the group. In
 * `pausing`, it waits for its restart, in `waiting` for quorum, and in `queued` for its turn or for another program.
 */
export type Phase = 'waiting' | 'queued' | 'running' | 'ending' | 'pausing' | 'ended' | 'failed';

/** The reason why a running program was asked to end. */
type EndReason = 'stop' | 'quorum' | 'unhealthy' | 'failed' | 'renewal';

/** The interval at which a process group is polled after its leader has exited. */
const CHECK_INTERVAL_MS = 50;
/** The part of `killTimeout` in which a program may end its workers itself, as PostgreSQL does after their queries. */
const WORKER_DELAY_SHARE = 0.8;
const COMPLETED = 'it has ended by itself';

export interface SupervisionPorts {
  readonly processes: Processes;
  readonly timers: Timers;
  readonly clock: Clock;
  readonly log: Pick<Logger, 'error' | 'warn' | 'info'>;
  readonly quorate: () => boolean;
  /** Whether quorum lasts until the program has ended, because a stopping daemon waits for that. */
  readonly isQuorumHeld?: () => boolean;
  /** The time until which a program that requires quorum may run without {@link Supervision.extendLease}. */
  readonly leaseUntil: () => number;
  /** Whether to try again if the program does not exist. It may be installed later. */
  readonly awaitsProgram: boolean;
  /** Called when a public property of {@link Supervision} has changed. */
  readonly changed: () => void;
  readonly messageReceived: () => void;
  /** The name of a program that has to be ready before this one starts. */
  readonly dependency?: () => string | undefined;
  /** Calls `spawn` when there is time for it. By default that is at once. */
  readonly schedule?: (spawn: () => void) => void;
  /** Further variables for the next process. */
  readonly variables?: () => Readonly<Record<string, string>> | undefined;
  readonly output?: (lines: readonly string[], dropped: number) => void;
  readonly runEnded?: () => void;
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
  private uptime = new Uptime(0);
  /** When the heartbeat timeout ends. Undefined once it was extended for a pause of the supervisor. */
  private silentAt: number | undefined;
  private leasedUntil: number | undefined;
  private failuresInARow = 0;
  private warnSignal: string;
  private stored: Uint8Array | undefined;
  private finished: (() => void)[] = [];
  private readonly steady: (() => void)[] = [];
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

  /** True if the program has ended with success, and was not asked to. */
  get completed(): boolean {
    return this.phase === 'ended' && this.reason === COMPLETED;
  }

  /** True until the keeper has reported the id of a new process. */
  get starting(): boolean {
    return this.group?.pid === 0;
  }

  /** The leader of the group; undefined if there is none. */
  get process(): ProcessIdentity | undefined {
    return this.starting ? undefined : this.group;
  }

  start(): void {
    // The program is about to end. It is started again after that.
    if (this.phase === 'ending' && !this.wanted) return this.restart(this.reason);
    if (!this.idle) return;
    this.wanted = true;
    this.failuresInARow = 0;
    this.launch();
  }

  /** Leaves the phase `failed` without a start, as a standby does. */
  forgetFailure(): void {
    if (this.phase === 'failed') this.enter('ended', 'stopped');
  }

  /** Continues with a process that an earlier supervisor has started. Returns false if it has ended. */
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
   * Ends the program and its whole group. Resolves when they are gone.
   * @param grace shortens the time until SIGKILL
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

  /** Kills the group at once, because there is no time left. */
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

  /** Applies new terms. Those that shape the process take effect with its next start. */
  update(terms: SupervisionTerms): void {
    const before = this.terms;
    this.terms = terms;
    // A signal that the program has chosen stays.
    if (this.warnSignal === before.warnSignal) this.warnSignal = terms.warnSignal;
    if (terms.requiresQuorum && !before.requiresQuorum) this.quorumChanged();
    this.extendLease();
  }

  /** Records a successful health check. */
  passed(): void {
    this.uptime.passed(this.ports.clock.now());
  }

  /** Ends a running program as failed, because of a health check. */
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

  /** Passes the present lease on to the keeper. */
  extendLease(): void {
    const before = this.leasedUntil;
    if (this.group === undefined || (before === undefined && !this.needsQuorum)) return;
    const lease = this.nextLease();
    this.group.lease?.(lease);
    // Checked after the renewal, so that no expiry which the keeper has seen is taken for the program's fault.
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
    // Until a restart has its turn, the record shows the failure.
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

  /** If the supervisor itself was paused, heartbeats may wait unread. So the timeout is extended once, by that delay. */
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
    // Without quorum, no worker may finish its job.
    const isUrgent = this.endReason === 'quorum' && !this.ports.isQuorumHeld?.();
    this.group?.signal(this.warnSignal, isUrgent ? 0 : workerDelay);
  }

  private expired(): void {
    if (this.phase === 'pausing') this.launch();
    else if (this.phase === 'running') this.silent();
    else if (this.phase === 'ending') this.checkGroup();
  }

  /** Checks whether the whole group has ended. Kills the rest of it when its time is over. */
  private checkGroup(): void {
    if (!this.leaderLives && !this.group?.signal(undefined)) return this.settle();
    if (this.ports.clock.now() >= this.killAt) {
      this.group?.signal('SIGKILL');
      // After SIGKILL, the rest of the group does not run again. Without a keeper, its zombies may never be reaped.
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

  /** The whole group has ended. Decides what to do next. */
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

  /** True if the program has never run and is not expected to appear later. Its name is then probably misspelled. */
  private get missing(): boolean {
    const { end } = this;
    const first = this.instance === 1 && !this.ports.awaitsProgram;
    return first && end?.kind === 'not-started' && isProgramMissing(end);
  }

  /** Returns why the end was a failure; undefined if it was not. */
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

  private line(text: string): void {
    const [kind, argument = '', ...more] = text.trim().split(' ');
    const say = (answer: string) => this.group?.say(answer);
    this.passed();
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
        this.extendLease();
        this.ports.changed();
        return say('ok');
      case 'failed':
        if (this.phase === 'running') this.markFailed();
        return;
      case 'warn':
        if (!Object.hasOwn(constants.signals, argument)) return say('refused no such signal');
        this.warnSignal = argument;
        this.extendLease();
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
      this.extendLease();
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
