import type { ProcessEnd, ProcessGroup, Timer } from '@coterie/sdk';
import { describeEnd } from '../supervision/describe-end.js';
import { isFaultOfProgram } from '../supervision/start-failure.js';
import { termsOf, type ProcessSection } from './configured.js';
import type { Ports } from './program.js';

/** A program fails after so many intervals without a successful check. */
const MAX_MISSES = 3;
/** The number of checks per interval until the first success, because other programs may wait for it. */
const EARLY_CHECKS = 10;
/** The number of checks in a row that may fail to start for a reason of the daemon, such as a lack of memory. */
const MAX_SKIPS = 30;
const MAX_OUTPUT_LINES = 100;

export interface HealthListener {
  passed(): void;
  /** Called for the first of consecutive checks that could not be started. */
  skipped(reason: string): void;
  /** @param output the last lines of the last check */
  failed(reason: string, output: readonly string[]): void;
}

/** Runs `health_command` during one run of a program. It counts intervals, so a pause of the daemon costs only one. */
export class HealthProbe {
  private readonly interval: Timer;
  private readonly retry: Timer;
  private check: ProcessGroup | undefined;
  private output: readonly string[] = [];
  private result = '';
  private misses = 0;
  private hasPassed = false;
  private skips = 0;
  private stopped = false;

  constructor(
    private readonly section: ProcessSection,
    private readonly ports: Pick<Ports, 'processes' | 'timers' | 'spawns' | 'path'>,
    private readonly listener: HealthListener,
  ) {
    this.interval = ports.timers.timer(() => this.intervalOver());
    this.retry = ports.timers.timer(() => ports.spawns.add(this.run));
    this.retry.start(0);
  }

  stop(): void {
    this.stopped = true;
    this.interval.stop();
    this.cancel();
  }

  private intervalOver(): void {
    if (this.check !== undefined && this.result === '') this.result = 'has timed out';
    this.cancel();
    if (this.misses < MAX_MISSES) this.ports.spawns.add(this.run);
    else this.listener.failed(`its health command ${this.result}`, this.output);
  }

  private cancel(): void {
    this.retry.stop();
    this.check?.signal('SIGKILL');
    this.check = undefined;
  }

  private readonly run = (): void => {
    if (this.stopped) return;
    // The time in the queue does not count against the program.
    if (!this.interval.running) {
      this.misses++;
      this.interval.start(this.section.health_interval);
    }
    const { user, environment, directory, login } = termsOf(this.section, this.ports.path());
    const keeper = { capturesOutput: true, lease: { duration: Infinity, signal: 'SIGKILL', grace: 0 } };
    const command = ['/bin/sh', '-c', this.section.health_command!] as const;
    const check: ProcessGroup | undefined = this.ports.processes.start(
      { command, user, environment, directory, login, channel: false, keeper },
      {
        output: (lines) => void (this.output = lines.slice(-MAX_OUTPUT_LINES)),
        ended: (end) => {
          if (this.check === check && !this.stopped) this.ended(end);
        },
      },
    );
    this.check = check;
  };

  private ended(end: ProcessEnd): void {
    this.cancel();
    if (end.kind !== 'not-started' || isFaultOfProgram(end)) this.skips = 0;
    else if (this.skips < MAX_SKIPS) return this.discount(end);
    if (end.kind === 'exit' && end.code === 0) {
      this.misses = 0;
      this.result = '';
      this.output = [];
      this.hasPassed = true;
      return this.listener.passed();
    }
    this.result = describeEnd(end);
    if (!this.hasPassed) this.retry.start(this.section.health_interval / EARLY_CHECKS);
  }

  /** A check that the daemon could not start says nothing about the program, so its interval does not count. */
  private discount(end: ProcessEnd): void {
    this.misses--;
    if (this.skips++ === 0) this.listener.skipped(`its health command ${describeEnd(end)}`);
  }
}
