import { Complaints, reportProblem, type Timer } from '@coterie/contract';
import { availableMemory } from '@coterie/contract/host';
import type { LoadedCode } from '../../workers/launch.js';
import type { EngineDescription } from '../../definition/spec.js';
import type { Ports } from '../ports.js';
import { isDebuggerAttached } from '../../handlers/time-limit/debugger.js';
import type { Action } from '../../definition/action.js';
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
/** One process remains for the attempts that can share it, and one of the isolating ones for the other actions. */
const MAX_ISOLATING = 3;
const MAX_ISOLATING_PER_ACTION = 2;
/** A further process needs about this much memory, with the modules of an ordinary program. */
const PROCESS_BYTES = 120 * 2 ** 20;
const TICK_MS = 500;
/** After this many ticks behind other attempts, an attempt needs a further process or another node. */
const PATIENCE_TICKS = 2;

export interface PoolListener extends Pick<ProcessOwner, 'timedOut' | 'ended'> {
  hasSlot(action: Action): boolean;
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
  private processes: ActionProcess[] = [];
  /** The attempts that wait for a process, and the ticks for which each has waited. */
  private readonly waiting = new Map<Attempt, number>();
  private readonly executions = new WeakMap<Attempt, Execution>();
  private isStopped = false;
  /** Whether there was enough memory for a further process at the last check, which reads files. */
  private hasMemory = true;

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
    const owner = ports.Owner;
    const services = ports.PerProcessServices;
    const perProcess = new Set(services?.usedBy(owner).map(({ token }) => token));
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
      hostOf: (service) => loopback.host(service),
      strayError: (error, action) => this.strayError(error, action),
      loaded: () => this.loadEnded(undefined),
      unusable: (reason) => this.loadEnded(reason),
      changed: () => this.dispatch(),
    };
    this.thread = new ThreadAttempts(this.owner, version, ports);
    this.retry = new LoadRetry(ports.Timers, () => this.spawn());
    this.ticker = ports.Timers.timer(() => this.tick());
  }

  /** Whether only a lack of memory keeps this node from starting a process that further jobs need. */
  get lacksMemory(): boolean {
    const { length } = this.processes;
    if (this.hasMemory || length === 0 || length >= MAX_PROCESSES) return false;
    const waiting = [...this.waiting.keys()];
    return !this.hasRoom || waiting.some(({ isIsolated, action }) => isIsolated && this.mayIsolate(action));
  }

  submit(attempt: Attempt): void {
    this.waiting.set(attempt, 0);
    this.dispatch();
  }

  abort(attempt: Attempt, reason: string, isTimeout: boolean): void {
    this.handBack([attempt]);
    this.executions.get(attempt)?.abort(reason, isTimeout);
  }

  /** Ends an attempt that ignores its signal, together with its process. */
  evict(attempt: Attempt): void {
    this.executions.get(attempt)?.evict();
  }

  /** Gives up attempts that have not begun, so that any node can take their jobs. */
  handBack(attempts: readonly Attempt[] = [...this.waiting.keys()]): void {
    for (const attempt of attempts)
      if (this.waiting.delete(attempt)) this.listener.ended(attempt, { kind: 'unstarted' });
  }

  /** Resolves when all processes have exited. Returns undefined if there are none. */
  endProcesses(): Promise<void> | undefined {
    this.isStopped = true;
    this.retry.stop();
    const ends = this.processes.map((process) => process.stop('its node has stopped'));
    return ends.length === 0 ? undefined : Promise.all(ends).then(() => undefined);
  }

  stop(): void {
    void this.endProcesses();
    this.thread.close();
    reportProblem(this.ports.Database, this.engine.name, 'actions', undefined);
  }

  private get isLoading(): boolean {
    return this.processes.some(({ isReady }) => !isReady);
  }

  private get canSpawn(): boolean {
    const { length } = this.processes;
    return this.retry.failure === undefined && length < MAX_PROCESSES && (length === 0 || this.hasMemory);
  }

  /** Whether a shared process has to become empty, because an isolated attempt can get no other one. */
  private get mustEmpty(): boolean {
    if (this.hasMemory || this.processes.some(({ isolated }) => isolated !== undefined)) return false;
    return [...this.waiting.keys()].some(({ isIsolated }) => isIsolated);
  }

  private dispatch(): void {
    if (this.isStopped) return;
    this.processes = this.processes.filter(({ hasEnded }) => !hasEnded);
    for (const [attempt, ticks] of this.waiting) {
      const place = this.listener.hasSlot(attempt.action) ? this.placeFor(attempt, ticks) : undefined;
      if (place === undefined) continue;
      this.waiting.delete(attempt);
      const order = this.listener.begin(attempt);
      if (order !== undefined) this.executions.set(attempt, place.start(attempt, order));
    }
    // The memory may become free without any other change.
    if ((this.waiting.size > 0 || !this.hasMemory) && !this.ticker.running) this.ticker.start(TICK_MS);
    const hadRoom = this.hasRoom;
    const { processes } = this;
    const takesMore = !this.mustEmpty && processes.some(({ isOpen, isReady }) => isOpen || !isReady);
    this.hasRoom = this.canSpawn || processes.length === 0 || takesMore;
    if (this.hasRoom && !hadRoom) this.listener.roomFreed();
  }

  /** Returns undefined if the attempt has to wait. Starts a further process if that would end the wait. */
  private placeFor(
    { isIsolated, action }: Attempt,
    ticks: number,
  ): ActionProcess | ThreadAttempts | undefined {
    const { processes } = this;
    // A debugger would not see the breakpoints of another process.
    if (this.code === undefined || isDebuggerAttached()) return this.thread;
    if (isIsolated ? !this.mayIsolate(action) : processes.length > 0 && this.mustEmpty) return undefined;
    const open = processes.filter(({ isOpen, isEmpty }) => isOpen && (isEmpty || !isIsolated));
    const free = open.find(({ isStarting }) => !isStarting);
    if (free !== undefined) return free;
    if (this.canSpawn && !this.isLoading && (open.length === 0 || ticks >= PATIENCE_TICKS)) this.spawn();
    return this.retry.failure === undefined || processes.some(({ isReady }) => isReady)
      ? undefined
      : this.thread;
  }

  private mayIsolate(action: Action): boolean {
    const all = this.processes.flatMap(({ isolated }) => isolated?.action ?? []);
    return (
      all.length < MAX_ISOLATING && all.filter((each) => each === action).length < MAX_ISOLATING_PER_ACTION
    );
  }

  private checkMemory(): boolean {
    return (this.hasMemory = availableMemory() >= PROCESS_BYTES);
  }

  private tick(): void {
    this.checkMemory();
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
    if (this.processes.length > 0 && !this.checkMemory()) return;
    try {
      this.processes.push(new ActionProcess(this.owner, this.code!));
    } catch (error) {
      this.loadEnded(`its process cannot start: ${describe(error).message}`);
    }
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
