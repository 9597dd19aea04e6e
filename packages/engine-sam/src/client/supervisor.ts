import { basename } from 'node:path';
import type { ProcessEnd } from '@coterie/sdk';
import { SystemProcesses, checkDaemonOptions } from '@coterie/sdk/client';
import { checkArgument, checkOptions, invalidArgument } from '@coterie/sdk/portable';
import { NAME_ROOM, REASON_ROOM, clip, recoveries, states } from '../client-wire.js';
import { recordedState, type RecordedState } from '../recorded.js';
import { Supervision } from '../supervision/supervision.js';
import { defaultTerms, type Terms } from '../supervision/terms.js';
import { checkTerms } from './check-terms.js';
import { DaemonLease } from './daemon-lease.js';
import { Registration } from './registration.js';
import type { SamClientOptions } from './sam-client.js';
import { ownTime } from './time.js';

/** The interval at which heartbeats are reported to the daemon. */
const HEARTBEAT_REPORT_INTERVAL_MS = 1000;
const SUPERVISE_OPTIONS = {
  name: 'string',
  recorded: 'flag',
  onChange: 'function',
  log: 'function',
  stopOn: 'object',
} as const;

/**
 * The command of a program and the settings for its supervision. Omitted settings are taken from `defaultTerms`, except
 * for the environment, which defaults to this process's environment.
 */
export type ProgramTerms = Pick<Terms, 'command'> & Partial<Omit<Terms, 'user'>>;

export interface SuperviseOptions extends Omit<SamClientOptions, 'signal'> {
  /** The name under which the node lists the program. Default: the name of the program's file. */
  readonly name?: string;
  /**
   * Whether the node lists the program among its supervised programs, which `coterie sam list` shows. Default: true.
   */
  readonly recorded?: boolean;
  /** Called after each change of the status. */
  readonly onChange?: (status: Status) => void;
  /** Receives log lines about the program. By default they are dropped. */
  readonly log?: (line: string) => void;
  /**
   * The signals that stop the program when this process receives them, even if it receives them repeatedly. Default:
   * none.
   */
  readonly stopOn?: readonly NodeJS.Signals[];
}

export interface Status {
  readonly state: RecordedState;
  /** The reason for the current state. It is an empty string while the program is running. */
  readonly reason: string;
  readonly pid: number | undefined;
  readonly instance: number;
  readonly restarts: number;
}

export interface Outcome {
  /** Whether the program failed. False if it exited successfully or was asked to stop. */
  readonly failed: boolean;
  readonly reason: string;
  /** How the program's last process ended. Undefined if it never ran. */
  readonly end: ProcessEnd | undefined;
}

/**
 * Starts a program and supervises it from this process.
 * @throws CoterieError COTERIE_E_CLIENT_* if no daemon is running. The daemon is needed to list the program and to
 * check quorum.
 */
export async function supervise(terms: ProgramTerms, options: SuperviseOptions = {}): Promise<Supervisor> {
  const supervisor = new Supervisor(checkTerms(terms), checkSuperviseOptions(options));
  await supervisor.begin();
  return supervisor;
}

/** Runs a program and supervises it from this process. */
export class Supervisor implements AsyncDisposable {
  /** Resolves when the program has ended and will not be restarted. */
  readonly ended: Promise<Outcome>;
  private readonly terms: Terms;
  private readonly recorded: boolean;
  private readonly supervision: Supervision;
  private registration: Registration | undefined;
  private readonly signOfLife = ownTime.timer(() => this.registration?.report(this.report(false)));
  private readonly lease = new DaemonLease(() => {
    this.supervision.extendLease();
    this.supervision.quorumChanged();
  });
  private over = false;
  private begun = false;
  private aliveSinceReport = false;
  private settle!: (outcome: Outcome) => void;

  /** Do not call this constructor directly. Use {@link supervise} instead. */
  constructor(
    terms: ProgramTerms,
    private readonly options: SuperviseOptions,
  ) {
    this.recorded = options.recorded ?? true;
    this.terms = { ...defaultTerms, environment: { ...process.env } as Record<string, string>, ...terms };
    this.ended = new Promise((resolve) => (this.settle = resolve));
    const say = (line: string) => options.log?.(line);
    this.supervision = new Supervision(this.terms, {
      processes: new SystemProcesses({ input: 'shared' }),
      timers: ownTime,
      clock: ownTime,
      log: { error: say, warn: say, info: say },
      quorate: () => this.registration?.quorate === true && ownTime.now() < this.lease.until,
      leaseUntil: () => this.lease.until,
      awaitsProgram: false,
      changed: () => this.changed(),
      messageReceived: () => this.lives(),
    });
  }

  get status(): Status {
    const { reason, instance, restarts, process } = this.supervision;
    return { state: recordedState(this.supervision), reason, pid: process?.pid, instance, restarts };
  }

  /** Stops the program and all processes that it has started. The promise resolves when they have all exited. */
  async stop(): Promise<void> {
    await this.supervision.stop();
    await this.ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** @internal */
  async begin(): Promise<void> {
    const { name } = this.options;
    const { command, policy, interval, requiresQuorum } = this.terms;
    if (this.recorded || requiresQuorum) {
      const registration = new Registration(
        this.options,
        {
          pid: process.pid,
          recovery: recoveries.indexOf(policy === 'always' ? 'restart' : policy),
          interval,
          name: clip(name ?? basename(command[0]), NAME_ROOM),
        },
        {
          quorumChanged: () => this.supervision.quorumChanged(),
          stop: this.endProgram,
        },
        requiresQuorum ? this.lease : undefined,
      );
      await registration.connect();
      this.registration = registration;
    }
    this.begun = true;
    // The program must not outlive its supervisor, whatever ends this process.
    process.once('exit', this.kill);
    for (const signal of this.options.stopOn ?? []) process.on(signal, this.endProgram);
    this.supervision.start();
    await new Promise<void>((resolve) => this.supervision.whenSteady(resolve));
  }

  private readonly kill = () => this.supervision.kill();
  private readonly endProgram = () => void this.supervision.stop();

  private lives(): void {
    this.aliveSinceReport = true;
    if (this.recorded && !this.signOfLife.running) this.signOfLife.start(HEARTBEAT_REPORT_INTERVAL_MS);
  }

  private changed(): void {
    this.options.onChange?.(this.status);
    if (this.supervision.idle) void this.finish();
    else if (this.recorded) this.registration?.report(this.report(false));
  }

  private async finish(): Promise<void> {
    if (this.over || !this.begun) return;
    this.over = true;
    const { phase, reason, end } = this.supervision;
    process.off('exit', this.kill);
    for (const signal of this.options.stopOn ?? []) process.off(signal, this.endProgram);
    this.signOfLife.stop();
    await this.registration?.close(this.recorded ? this.report(true) : undefined);
    this.settle({ failed: phase === 'failed', reason, end });
  }

  private report(over: boolean) {
    const { state, reason, pid, instance, restarts } = this.status;
    const heard = this.aliveSinceReport ? 1 : 0;
    this.aliveSinceReport = false;
    return {
      state: states.indexOf(state),
      over: over ? 1 : 0,
      heard,
      instance,
      restarts,
      pid: pid ?? 0,
      reason: clip(reason, REASON_ROOM),
    };
  }
}

function checkSuperviseOptions(options: SuperviseOptions): SuperviseOptions {
  if ('signal' in checkArgument('options', options, 'object'))
    throw invalidArgument('a supervisor has no option "signal": call its method "stop" instead');
  const checked = checkDaemonOptions(options, Object.keys(SUPERVISE_OPTIONS));
  return checkOptions(checked, SUPERVISE_OPTIONS, false, Object.keys(checked));
}
