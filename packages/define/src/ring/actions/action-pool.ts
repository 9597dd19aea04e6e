import { Complaints, reportProblem } from '@coterie/contract';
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

/** A further process starts only while all others compute or block. */
const MAX_PROCESSES = 4;

/** Decides where an attempt runs: in a child process, or else in this thread. */
export class ActionPool {
  /** Undefined if the host lets no other process import the engine. */
  private readonly children: { readonly owner: ProcessOwner; readonly retry: LoadRetry } | undefined;
  private readonly contexts: ActionContexts;
  private readonly complaints: Complaints;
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
    this.contexts = new ActionContexts(engine, (service) => loopback.host(service), injected);
    this.children = code && {
      retry: new LoadRetry(ports.Timers, () => this.spawn()),
      owner: {
        engine,
        code,
        timers: ports.Timers,
        injected,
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
    for (const process of this.processes) process.end('its node has stopped');
    this.contexts.close();
    reportProblem(this.ports.Database, this.engine.name, 'actions', undefined);
  }

  private process(): ActionProcess | undefined {
    const canLoad = this.children!.retry.failure === undefined;
    const all = this.processes.filter(({ hasEnded, isReady }) => !hasEnded && (isReady || canLoad));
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
    return runHere(this.contexts, run, order, ended, (error) => this.strayError(explain(error)));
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
