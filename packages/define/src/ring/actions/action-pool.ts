import { Complaints, reportProblem, type Timer } from '@coterie/contract';
import type { LoadedCode } from '../../workers/launch.js';
import type { EngineDescription } from '../../definition/spec.js';
import type { Ports } from '../ports.js';
import { isDebuggerAttached } from '../../handlers/time-limit/debugger.js';
import type { Version } from '../../definition/version.js';
import { describe } from '../../handlers/invocation.js';
import { LoadRetry } from '../../workers/load-retry.js';
import type { AttemptOrder } from '../../workers/actions/context.js';
import type { Loopback } from '../../client/loopback.js';
import { ActionProcess, type ProcessOwner } from './action-process.js';
import type { Attempt, Execution } from './attempt.js';
import { ThreadAttempts } from './thread-attempts.js';

/** A further process starts only while the others compute or block, or for an attempt that must not share one. */
const MAX_PROCESSES = 4;
const TICK_MS = 500;
/** After this many ticks behind other attempts, an attempt needs a further process or another node. */
const PATIENCE_TICKS = 2;
const LOSS_CODE = 'COTERIE_W_SERVICE_VALUE';
/** Each kind of loss is reported once, up to this many. */
const MAX_LOSSES = 100;

export interface PoolListener extends Pick<ProcessOwner, 'timedOut' | 'ended'> {
  /** Called when a process is about to start the attempt. Returns undefined if the attempt is no longer wanted. */
  begin(attempt: Attempt): AttemptOrder | undefined;
  /** Called when {@link ActionPool.hasRoom} has become true again. */
  roomFreed(): void;
}

/**
 * Decides where and when an attempt starts: in a child process, or else in this thread. A process starts one attempt
 * at a time, so the attempts behind one that blocks can still go to another process or node.
 */
export class ActionPool {
  /** Whether a process could start a further attempt soon. */
  hasRoom = true;
  private readonly owner: ProcessOwner;
  private readonly thread: ThreadAttempts;
  private readonly retry: LoadRetry;
  private readonly ticker: Timer;
  private readonly complaints: Complaints;
  private readonly losses = new Set<string>();
  private processes: ActionProcess[] = [];
  /** The attempts that wait for a process, and the ticks for which each has waited. */
  private readonly waiting = new Map<Attempt, number>();
  private readonly executions = new WeakMap<Attempt, Execution>();
  private isStopped = false;

  /** @param code undefined if the host lets no other process import the engine */
  constructor(
    private readonly engine: EngineDescription,
    version: Version,
    private readonly code: LoadedCode | undefined,
    private readonly ports: Ports,
    loopback: Loopback,
    injected: () => object,
    private readonly listener: PoolListener,
  ) {
    this.complaints = new Complaints(ports.Logger, ports.Clock);
    const { Owner: owner, PerProcessServices: services } = ports;
    const perProcess = new Set(owner && services?.usedBy(owner).map(({ token }) => token));
    this.owner = {
      ...listener,
      engine,
      timers: ports.Timers,
      injection: {
        tokens: version.spec.inject ?? {},
        owner,
        objects: injected,
        isPerProcess: (token) => perProcess.has(token),
      },
      services,
      warn: (message) => this.warn(message),
      hostOf: (service) => loopback.host(service),
      strayError: (error, action) => this.strayError(error, action),
      loaded: () => this.loadEnded(undefined),
      unusable: (reason) => void (this.isStopped || this.loadEnded(reason)),
      changed: () => this.dispatch(),
    };
    this.thread = new ThreadAttempts(this.owner, version, ports);
    this.retry = new LoadRetry(ports.Timers, () => this.spawn());
    this.ticker = ports.Timers.timer(() => this.tick());
  }

  submit(attempt: Attempt): void {
    this.waiting.set(attempt, 0);
    this.dispatch();
  }

  abort(attempt: Attempt, reason: string): void {
    this.handBack([attempt]);
    this.executions.get(attempt)?.abort(reason);
  }

  /** Ends an attempt that ignores its signal. Its process takes no further attempts, and ends after the other ones. */
  evict(attempt: Attempt): void {
    attempt.isExpendable = true;
    this.executions.get(attempt)?.evict();
  }

  /** Whether the attempt occupies a whole process while another attempt waits for one. */
  needsProcessOf({ isIsolated }: Attempt): boolean {
    return isIsolated && [...this.waiting.keys()].some((other) => other.isIsolated);
  }

  /** Gives up attempts that have not begun, so that any node can take their jobs. */
  handBack(attempts: readonly Attempt[] = [...this.waiting.keys()]): void {
    for (const attempt of attempts)
      if (this.waiting.delete(attempt)) this.listener.ended(attempt, { kind: 'unstarted' });
  }

  stop(): void {
    this.isStopped = true;
    this.retry.stop();
    for (const process of this.processes) void process.stop('its node has stopped');
    this.thread.close();
    reportProblem(this.ports.Database, this.engine.name, 'actions', undefined);
  }

  private get isLoading(): boolean {
    return this.processes.some(({ isReady }) => !isReady);
  }

  private get canSpawn(): boolean {
    return this.retry.failure === undefined && this.processes.length < MAX_PROCESSES;
  }

  private dispatch(): void {
    if (this.isStopped) return;
    this.processes = this.processes.filter(({ hasEnded }) => !hasEnded);
    for (const [attempt, ticks] of this.waiting) {
      const place = this.placeFor(attempt, ticks);
      if (place === undefined) continue;
      this.waiting.delete(attempt);
      const order = this.listener.begin(attempt);
      if (order !== undefined) this.executions.set(attempt, place.start(attempt, order));
    }
    if (this.waiting.size > 0 && !this.ticker.running) this.ticker.start(TICK_MS);
    const hadRoom = this.hasRoom;
    const { processes } = this;
    this.hasRoom =
      this.canSpawn || processes.length === 0 || processes.some(({ isOpen, isReady }) => isOpen || !isReady);
    if (this.hasRoom && !hadRoom) this.listener.roomFreed();
  }

  /** Returns undefined if the attempt has to wait. Starts a further process if that would end the wait. */
  private placeFor({ isIsolated }: Attempt, ticks: number): ActionProcess | ThreadAttempts | undefined {
    const { processes } = this;
    // A debugger would not see the breakpoints of another process.
    if (this.code === undefined || isDebuggerAttached()) return this.thread;
    // One process always remains for the attempts that can share it.
    if (isIsolated && processes.filter(({ isIsolating }) => isIsolating).length >= MAX_PROCESSES - 1)
      return undefined;
    const open = processes.filter(({ isOpen, isEmpty }) => isOpen && (isEmpty || !isIsolated));
    const free = open.find(({ isStarting }) => !isStarting);
    if (free !== undefined) return free;
    if (this.canSpawn && !this.isLoading && (open.length === 0 || ticks >= PATIENCE_TICKS)) this.spawn();
    return this.retry.failure === undefined || processes.some(({ isReady }) => isReady)
      ? undefined
      : this.thread;
  }

  private tick(): void {
    if (this.isLoading) return this.dispatch();
    for (const [attempt, ticks] of this.waiting) this.waiting.set(attempt, ticks + 1);
    this.dispatch();
    // An isolated attempt stays, because at the head of the queue its job would hold up all others.
    const late = [...this.waiting].filter(
      ([{ isIsolated }, ticks]) => !isIsolated && ticks >= PATIENCE_TICKS,
    );
    // If a further process has just been started, the first of them waits for it.
    this.handBack(late.slice(Number(this.isLoading)).map(([attempt]) => attempt));
  }

  private spawn(): void {
    try {
      this.processes.push(new ActionProcess(this.owner, this.code!));
    } catch (error) {
      this.loadEnded(`its process cannot start: ${describe(error).message}`);
    }
  }

  private warn(loss: string): void {
    if (this.losses.has(loss) || this.losses.size >= MAX_LOSSES) return;
    this.losses.add(loss);
    const message = `an action of ${this.engine.name}: ${loss}`;
    // The log of a test is rarely read.
    if (this.ports.TestHost) process.emitWarning(message, { code: LOSS_CODE });
    else this.ports.Logger.warn(message, { code: LOSS_CODE });
  }

  private strayError(error: string, action: string | undefined): void {
    const who = action === undefined ? 'an action' : `the action ${action}`;
    this.complaints.warn(
      `${who} has failed after the end of its attempt: ${error}. Is an "await" missing?`,
      who,
    );
  }

  private loadEnded(failure: string | undefined): void {
    const { name } = this.engine;
    const { retry } = this;
    if (failure === undefined) retry.loaded();
    else retry.failed(failure);
    const problem = {
      what: `The actions of the engine ${name} run in the thread of the ring, because another process cannot load them: ${failure}`,
      hint: 'In that thread, a CPU-intensive action delays all nodes. Allow child processes, and define the engine once, at the top level of a module that any process can import.',
    };
    reportProblem(this.ports.Database, name, 'actions', failure === undefined ? undefined : problem);
  }
}
