import { Complaints, reportProblem } from '@coterie/contract';
import type { EngineDescription } from '../../definition/spec.js';
import type { Ports } from '../ports.js';
import { isDebuggerAttached } from '../../handlers/time-limit/debugger.js';
import type { Version } from '../../definition/version.js';
import { explain } from '../../handlers/explain.js';
import { failureOf, runHere, type Abort, type Ended } from '../../workers/actions/attempt.js';
import { ActionContexts, type AttemptOrder } from '../../workers/actions/context.js';
import type { Loopback } from './loopback.js';
import { ActionProcess, type ProcessOwner } from './action-process.js';

/** A further process starts only while all others compute or block. */
const MAX_PROCESSES = 4;

/** Decides where an attempt runs: in a child process, or else in this thread. */
export class ActionPool {
  private readonly owner: ProcessOwner;
  private readonly contexts: ActionContexts;
  private processes: ActionProcess[] = [];
  /** The attempts that an unusable process has handed back, and that now run in this thread. */
  private readonly returned = new WeakMap<AttemptOrder, Abort>();
  private isImportable: boolean;

  constructor(
    private readonly engine: EngineDescription,
    private readonly version: Version,
    private readonly ports: Ports,
    loopback: Loopback,
    injected: () => object,
  ) {
    const complaints = new Complaints(ports.Logger, ports.Clock);
    this.isImportable = ports.ImportableEngines === true;
    this.contexts = new ActionContexts(engine, (service) => loopback.host(service), injected);
    this.owner = {
      engine,
      source: version.source,
      timers: ports.Timers,
      injected,
      hostOf: (service) => loopback.host(service),
      strayError: (error) =>
        complaints.warn(`an action has failed after the end of its attempt: ${error}`, 'stray'),
      unusable: (reason, attempts) => {
        this.stayHere(reason);
        for (const { order, ended } of attempts) this.returned.set(order, this.runHere(order, ended));
      },
    };
  }

  start(order: AttemptOrder, ended: Ended): Abort {
    // A debugger would not see the breakpoints of another process.
    if (!this.isImportable || isDebuggerAttached()) return this.runHere(order, ended);
    try {
      const abort = this.process().start(order, ended);
      return (reason) => (this.returned.get(order) ?? abort)(reason);
    } catch (error) {
      queueMicrotask(() => ended(failureOf(error)));
      return () => undefined;
    }
  }

  stop(): void {
    for (const process of this.processes) process.end('its node has stopped');
    this.contexts.close();
    reportProblem(this.ports.Database, this.engine.name, 'actions', undefined);
  }

  private process(): ActionProcess {
    const all = (this.processes = this.processes.filter(({ hasEnded }) => !hasEnded));
    const free = all.find(({ isBusy }) => !isBusy);
    if (free !== undefined) return free;
    // Choosing the most loaded process lets the others run out of attempts, so that they can be ended.
    if (all.length === MAX_PROCESSES) return all.reduce((a, b) => (b.load > a.load ? b : a));
    all.push(new ActionProcess(this.owner));
    return all.at(-1)!;
  }

  private runHere(order: AttemptOrder, ended: Ended): Abort {
    const { name } = order;
    const run = this.ports.ActionFakes?.(this.engine.name, name) ?? this.version.actions.get(name)!.run;
    return runHere(this.contexts, run, order, ended, (error) => this.owner.strayError(explain(error)));
  }

  private stayHere(reason: string): void {
    const { name } = this.engine;
    this.isImportable = false;
    reportProblem(this.ports.Database, name, 'actions', {
      what: `The actions of the engine ${name} run in the thread of the ring, because another process cannot load them: ${reason}`,
      hint: 'There, an action that computes delays all nodes. Define the engine once, at the top level of a module that any process can import.',
    });
  }
}
