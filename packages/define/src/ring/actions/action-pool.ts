import { Complaints, Logger, Owner, reportProblem } from '@coterie/contract';
import { describeToken } from '@coterie/contract/host';
import type { LoadedCode } from '../../workers/launch.js';
import type { EngineDescription } from '../../definition/spec.js';
import type { Ports } from '../ports.js';
import { isDebuggerAttached } from '../../handlers/time-limit/debugger.js';
import type { Version } from '../../definition/version.js';
import { explain } from '../../handlers/explain.js';
import { describe } from '../../handlers/invocation.js';
import { LoadRetry } from '../../workers/load-retry.js';
import { runHere, type Abort, type Ended } from '../../workers/actions/attempt.js';
import { ActionContexts, type AttemptOrder } from '../../workers/actions/context.js';
import type { Loopback } from '../../client/loopback.js';
import { ActionProcess, type ProcessOwner } from './action-process.js';
import { AttemptScope, type Injection } from './attempt-scope.js';
import { BoundaryCheck } from './boundary-check.js';

/** A further process starts only while all others compute or block. */
const MAX_PROCESSES = 4;
const LOSS_CODE = 'COTERIE_W_SERVICE_VALUE';
/** Each kind of loss is reported once, up to this many. */
const MAX_LOSSES = 100;

/** Decides where an attempt runs: in a child process, or else in this thread. */
export class ActionPool {
  /** Undefined if the host lets no other process import the engine. */
  private readonly children: { readonly owner: ProcessOwner; readonly retry: LoadRetry } | undefined;
  private readonly contexts: ActionContexts;
  private readonly complaints: Complaints;
  private readonly injection: Injection;
  private readonly check: BoundaryCheck | undefined;
  private readonly losses = new Set<string>();
  private processes: ActionProcess[] = [];
  /** The attempts that an unusable process has handed back, and that now run in this thread. */
  private readonly returned = new WeakMap<AttemptOrder, Abort>();
  private isStopped = false;

  constructor(
    private readonly engine: EngineDescription,
    private readonly version: Version,
    code: LoadedCode | undefined,
    private readonly ports: Ports,
    loopback: Loopback,
    injected: () => object,
  ) {
    this.complaints = new Complaints(ports.Logger, ports.Clock);
    this.contexts = new ActionContexts(engine, (service) => loopback.host(service));
    const { Owner: owner, PerProcessServices: services } = ports;
    const perProcess = new Set(owner && services?.usedBy(owner).map(({ token }) => token));
    this.injection = {
      tokens: version.spec.inject ?? {},
      owner,
      objects: injected,
      isPerProcess: (token) => perProcess.has(token),
    };
    this.check = ports.TestHost && new BoundaryCheck((message) => this.warn(message));
    this.children = code && {
      retry: new LoadRetry(ports.Timers, () => this.spawn()),
      owner: {
        engine,
        code,
        timers: ports.Timers,
        injection: this.injection,
        services,
        warn: (message) => this.warn(message),
        hostOf: (service) => loopback.host(service),
        strayError: (error) => this.strayError(error),
        loaded: () => this.loadEnded(undefined),
        unusable: (reason, attempts) => {
          if (this.isStopped) return;
          this.loadEnded(reason);
          for (const { order, ended } of attempts) this.returned.set(order, this.runHere(order, ended));
        },
      },
    };
  }

  start(order: AttemptOrder, ended: Ended): Abort {
    // A debugger would not see the breakpoints of another process.
    const process = this.children === undefined || isDebuggerAttached() ? undefined : this.process();
    if (process === undefined) return this.runHere(order, ended);
    const abort = process.start(order, ended);
    return (reason) => (this.returned.get(order) ?? abort)(reason);
  }

  stop(): void {
    this.isStopped = true;
    this.children?.retry.stop();
    for (const process of this.processes) void process.stop('its node has stopped');
    this.contexts.close();
    reportProblem(this.ports.Database, this.engine.name, 'actions', undefined);
  }

  private process(): ActionProcess | undefined {
    const canLoad = this.children!.retry.failure === undefined;
    const all = this.processes.filter(
      ({ acceptsAttempts, isReady }) => acceptsAttempts && (isReady || canLoad),
    );
    return (
      all.find(({ isBusy }) => !isBusy) ??
      (canLoad && all.length < MAX_PROCESSES ? this.spawn() : undefined) ??
      // Choosing the most loaded process lets the others run out of attempts, so that they can be ended.
      all.toSorted((a, b) => b.load - a.load)[0]
    );
  }

  private spawn(): ActionProcess | undefined {
    const { owner } = this.children!;
    try {
      const process = new ActionProcess(owner);
      this.processes = [...this.processes.filter(({ hasEnded }) => !hasEnded), process];
      return process;
    } catch (error) {
      return void this.loadEnded(`its process cannot start: ${describe(error).message}`);
    }
  }

  private runHere(order: AttemptOrder, ended: Ended): Abort {
    const { name } = order;
    const run = this.ports.ActionFakes?.(this.engine.name, name) ?? this.version.actions.get(name)!.run;
    const scope = new AttemptScope(this.injection);
    const complete: typeof run = (context: object, ...args) => {
      const injected = this.injectedHere(scope);
      return scope.run(() => run({ ...injected, ...context } as never, ...args));
    };
    const finish: Ended = (failure) => {
      scope.end();
      ended(failure);
    };
    const abort = runHere(this.contexts, complete, order, finish, (error) => this.strayError(explain(error)));
    return (reason) => {
      abort(reason);
      scope.end();
    };
  }

  private injectedHere(scope: AttemptScope): object {
    const { injection, check } = this;
    const objectOf = (key: string, token: symbol): unknown => {
      const value = scope.get(key);
      if (check === undefined || token === Logger || token === Owner || injection.isPerProcess(token))
        return value;
      return describeToken(token).isExtensionPoint
        ? (value as unknown[]).map((each) => check.watch(each, key))
        : check.watch(value, key);
    };
    return Object.fromEntries(
      Object.entries(injection.tokens).map(([key, token]) => [key, objectOf(key, token)]),
    );
  }

  private warn(loss: string): void {
    if (this.losses.has(loss) || this.losses.size >= MAX_LOSSES) return;
    this.losses.add(loss);
    const message = `an action of ${this.engine.name}: ${loss}`;
    // The log of a test is rarely read.
    if (this.ports.TestHost) process.emitWarning(message, { code: LOSS_CODE });
    else this.ports.Logger.warn(message, { code: LOSS_CODE });
  }

  private strayError(error: string): void {
    this.complaints.warn(`an action has failed after the end of its attempt: ${error}`, 'stray');
  }

  private loadEnded(failure: string | undefined): void {
    const { name } = this.engine;
    const { retry } = this.children!;
    if (failure === undefined) retry.loaded();
    else retry.failed(failure);
    const problem = {
      what: `The actions of the engine ${name} run in the thread of the ring, because another process cannot load them: ${failure}`,
      hint: 'There, an action that computes delays all nodes. Allow child processes, and define the engine once, at the top level of a module that any process can import.',
    };
    reportProblem(this.ports.Database, name, 'actions', failure === undefined ? undefined : problem);
  }
}
