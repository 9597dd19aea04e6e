import { isDeepStrictEqual } from 'node:util';
import type { Clock, Cluster, Logger, Processes, Refusals, Timer, Timers } from '@coterie/sdk';
import type { Ledger } from '../ledger.js';
import type { QuorumLease } from '../quorum-lease.js';
import { recordedState } from '../recorded.js';
import type { Singleton } from '../singleton/singleton.js';
import type { Singletons } from '../singleton/singletons.js';
import { Supervision, type SupervisionPorts } from '../supervision/supervision.js';
import { sameProcess, storedEnvironment, termsOf, type ProcessSection } from './configured.js';
import { HealthProbe } from './health-probe.js';
import { OutputLog } from './output-log.js';
import type { SpawnQueue } from './spawn-queue.js';
import type { Survivor } from './survivors.js';

/** The ports and helpers that all programs of a daemon share. */
export interface Ports {
  readonly cluster: Cluster;
  readonly processes: Processes;
  readonly timers: Timers;
  readonly clock: Clock;
  readonly log: Logger;
  readonly refusals: Refusals;
  readonly ledger: Ledger;
  readonly quorum: QuorumLease;
  readonly spawns: SpawnQueue;
  readonly singletons: Singletons;
  /** Returns the PATH of the programs. */
  readonly path: () => string;
}

/** The interface through which one program observes and notifies the other programs. */
export interface Siblings {
  isReady(name: string): boolean;
  readinessChanged(name: string): void;
  processChanged(): void;
}

/**
 * One configured program. This class connects its supervision to its output log, its health check and its record in the
 * database.
 */
export class Program {
  readonly supervision: Supervision;
  /** Whether the programs that name this program in their `after` setting may start. */
  ready = false;
  /** Whether an operator has stopped the program. A reload does not start such a program. */
  stopped = false;
  /** Programs that run the same process under a former name, and that were removed but have not ended yet. */
  renamedFrom: Iterable<ProcessSection> = [];
  /** The stage is `pending` until {@link begin} activates the program, and `retired` once it must not start again. */
  private stage: 'pending' | 'active' | 'retired' = 'pending';
  private readonly log: SupervisionPorts['log'];
  private readonly output: OutputLog;
  private readonly retry: Timer;
  private singleton: Singleton | undefined;
  private probe: HealthProbe | undefined;
  private healthy = false;
  private suspension: AbortSignal | undefined;
  private lastOutput = '';
  private loggedInstance = 0;
  private loggedDependency: string | undefined;

  /** @param predecessor resolves when an earlier program with the same name has ended */
  constructor(
    public section: ProcessSection,
    private readonly ports: Ports,
    private readonly siblings: Siblings,
    private readonly predecessor?: Promise<void>,
  ) {
    const { cluster, quorum, spawns, clock } = ports;
    this.log = about(ports.log, section.name);
    this.output = new OutputLog(this.log, clock, ports.refusals);
    this.output.mask(section.environment);
    this.retry = ports.timers.timer(() => {
      if (this.hasGivenUp) this.start();
    });
    this.supervision = new Supervision(termsOf(section, ports.path()), {
      ...ports,
      log: this.log,
      awaitsProgram: true,
      isQuorumHeld: () => this.suspended && cluster.quorate,
      quorate: () => !this.suspended && (this.singleton?.mayRun ?? (quorum.isCurrent() && cluster.quorate)),
      leaseUntil: () => this.singleton?.leaseUntil ?? quorum.until,
      variables: () => this.singleton?.variables,
      // A singleton checks its dependencies before it requests its lock. Once it holds the lock it must not wait: it
      // either runs the program, or fails and lets another node take over.
      dependency: () => (this.singleton === undefined ? this.dependency() : undefined),
      schedule: (spawn) => spawns.add(spawn),
      output: (lines, dropped) => this.output.write(lines, dropped),
      runEnded: () => {
        this.lastOutput = this.output.close();
        this.resetHealth();
      },
      changed: () => this.changed(),
      messageReceived: () => this.alive(),
    });
  }

  /** Takes over a process of an earlier daemon, which may have other secrets. Returns false if the process has ended. */
  adopt(survivor: Survivor): boolean {
    const environment = storedEnvironment(survivor.section);
    if (environment === undefined) this.output.mute();
    else this.output.mask(environment);
    return this.supervision.adopt(survivor, survivor.instance);
  }

  /** Starts the program for the first time, as soon as its predecessor has ended. */
  begin(): void {
    if (this.predecessor === undefined) this.activate();
    else void this.predecessor.then(() => this.activate());
  }

  start(): void {
    this.stopped = false;
    if (this.stage === 'active') (this.singleton ?? this.supervision).start();
  }

  async stop(): Promise<void> {
    this.stopped = true;
    if (this.retry.running) this.record();
    await Promise.all([(this.singleton ?? this.supervision).stop(), this.predecessor]);
  }

  /** Restarts the program. Returns false if it is a singleton that does not run on this node. */
  restart(why: string): boolean {
    if (this.singleton?.mayRun === false) return false;
    this.stopped = false;
    if (this.stage === 'active') this.supervision.restart(why);
    return true;
  }

  /** Applies a changed section. The program is restarted only if the change affects its process. */
  update(section: ProcessSection): void {
    const before = this.section;
    if (isDeepStrictEqual(before, section)) return;
    this.section = section;
    this.output.mask(section.environment);
    if (
      before.health_command !== section.health_command ||
      before.health_interval !== section.health_interval
    )
      this.resetHealth();
    if (before.retry_after !== section.retry_after) this.retry.stop();
    this.supervision.update(termsOf(section, this.ports.path()));
    if (!this.stopped && !sameProcess(before, section) && !this.restart('its configuration has changed'))
      this.start();
    this.resume();
    if (this.stage === 'active') this.changed();
  }

  /** Checks again whether the program can start. Call this when something that it may be waiting for has changed. */
  resume(): void {
    this.singleton?.reconsider();
    this.supervision.resume();
  }

  get requiresQuorum(): boolean {
    return termsOf(this.section).requiresQuorum;
  }

  /**
   * Makes the program behave as if quorum were lost until `signal` aborts, although a singleton keeps its lock.
   * Resolves when the program no longer depends on quorum.
   */
  async suspend(signal: AbortSignal): Promise<void> {
    if (!this.requiresQuorum || signal.aborted) return;
    this.suspension = signal;
    this.supervision.quorumChanged();
    await new Promise<void>((resolve) => this.supervision.whenSteady(resolve));
  }

  /** Prevents the program from being started again by a reload, by an operator or by the grant of its lock. */
  retire(): void {
    this.stage = 'retired';
    this.singleton?.retire();
  }

  /** Stops the program permanently. */
  async close(): Promise<void> {
    await this.stop();
    if (this.singleton !== undefined) this.ports.singletons.remove(this.singleton);
  }

  private get suspended(): boolean {
    return this.suspension?.aborted === false;
  }

  private activate(): void {
    if (this.stage !== 'pending') return;
    this.stage = 'active';
    if (this.section.singleton) {
      this.singleton = this.ports.singletons.add({
        name: this.section.name,
        supervision: this.supervision,
        log: this.log,
        dependency: () => this.dependency(),
        changed: () => this.record(),
      });
    }
    if (!this.stopped) this.start();
    this.record();
  }

  private dependency(): string | undefined {
    const [former] = this.renamedFrom;
    if (former !== undefined) return `the end of ${former.name}`;
    return this.section.after?.find((name) => !this.siblings.isReady(name));
  }

  private changed(): void {
    const { supervision, section } = this;
    if (supervision.phase !== 'running') this.resetHealth();
    else if (section.health_command !== undefined) {
      this.probe ??= new HealthProbe(section, this.ports, {
        passed: () => {
          supervision.passed();
          this.alive();
        },
        skipped: (reason) => this.log.warn(`${reason}; its health is unknown until that command runs again`),
        failed: (reason, output) => {
          this.output.write(output, 0);
          supervision.fail(reason);
        },
      });
    }
    this.record();
    this.singleton?.reconsider();
    this.siblings.processChanged();
    this.updateReadiness();
  }

  private resetHealth(): void {
    this.probe?.stop();
    this.probe = undefined;
    this.healthy = false;
  }

  private alive(): void {
    this.ports.ledger.alive(this.section.name);
    if (this.healthy) return;
    this.healthy = true;
    this.record();
    this.updateReadiness();
  }

  private updateReadiness(): void {
    const { phase, process, completed } = this.supervision;
    const { name, policy, health_check: check, health_command: command } = this.section;
    // Without a health check, a program with the policy `quit` is a one-shot job.
    const healthy = this.healthy || (check === 'exit' && command === undefined && policy !== 'quit');
    const ready = completed || (phase === 'running' && process !== undefined && healthy);
    if (ready === this.ready) return;
    this.ready = ready;
    this.siblings.readinessChanged(name);
  }

  private logProgress(): void {
    const { phase, process, instance } = this.supervision;
    const waits = phase === 'queued' || this.singleton?.status.state === 'standby';
    const dependency = waits ? this.dependency() : undefined;
    if (dependency !== undefined && dependency !== this.loggedDependency)
      this.log.info(`it waits for ${dependency}`);
    this.loggedDependency = dependency;
    if (process === undefined || instance === this.loggedInstance) return;
    this.loggedInstance = instance;
    // If a pending program has a process, that process was adopted from an earlier daemon and not started here.
    if (this.stage !== 'pending') this.log.info(`process ${process.pid}: started as instance ${instance}`);
  }

  private get hasGivenUp(): boolean {
    return this.stage === 'active' && !this.stopped && this.supervision.phase === 'failed';
  }

  /**
   * Starts the `retry_after` timer if supervision has given up on the program, and stops the timer otherwise. Returns
   * the delay in milliseconds, or 0 if no retry is scheduled.
   */
  private scheduleRetry(): number {
    const delay = this.hasGivenUp ? (this.section.retry_after ?? 0) : 0;
    if (delay === 0) this.retry.stop();
    else if (!this.retry.running) {
      this.log.info(`this node tries again in ${delay} ms`);
      this.retry.start(delay);
    }
    return delay;
  }

  private record(): void {
    this.logProgress();
    const retryDelay = this.scheduleRetry();
    const { section, supervision } = this;
    const { name, policy, health_check: check, health_interval: interval } = section;
    // Wait until the process id is known, because a record without it would reset the count of consecutive failures.
    if (supervision.starting && this.ports.ledger.has(name)) return;
    this.ports.ledger.write({
      id: name,
      name,
      recovery: policy,
      supervisor: 'coteried',
      pollPeriod: BigInt(check === 'pipe' ? interval : 0),
      state: recordedState(supervision),
      pid: supervision.process?.pid ?? 0,
      instance: supervision.instance,
      restarts: supervision.restarts,
      reason: supervision.reason,
      pause: supervision.phase === 'pausing' ? supervision.pause : retryDelay,
      unproven: !this.healthy && (check === 'pipe' || section.health_command !== undefined),
      lastOutput: this.lastOutput,
      ...this.singleton?.status,
    });
  }
}

/** Returns a log that puts the name of the program in front of each line. */
function about(log: Logger, name: string): SupervisionPorts['log'] {
  return {
    error: (message) => log.error(`${name}: ${message}`),
    warn: (message) => log.warn(`${name}: ${message}`),
    info: (message) => log.info(`${name}: ${message}`),
  };
}
