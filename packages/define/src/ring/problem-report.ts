import { type Problem, reportProblem, type Timer, value } from '@coterie/contract';
import type { Ports } from './ports.js';

const REFRESH_MS = 500;

export interface FoundProblem extends Problem {
  /** Whether a starting node does not become ready until an operator acts. */
  readonly isBlocking?: boolean;
}

/** For each kind of problem, a function that returns the problem, or undefined if the engine does not have it. */
export type ProblemFinders = Readonly<Record<string, () => FoundProblem | undefined>>;

/** Looks for problems of an engine shortly after its data has changed, and reports them to the operator. */
export class ProblemReport {
  private readonly timer: Timer;

  /** @param isReady returns false while the finders must not run */
  constructor(
    private readonly engine: string,
    private readonly ports: Ports,
    private readonly finders: ProblemFinders,
    isReady = (): boolean => true,
  ) {
    this.timer = ports.Timers.timer(() => {
      // During a synchronisation, the members are announcing their code again.
      if (ports.Cluster.synchronising || !isReady()) return this.changed();
      for (const [kind, find] of Object.entries(finders)) this.publish(kind, find());
    });
  }

  changed(): void {
    if (!this.timer.running) this.timer.start(REFRESH_MS);
  }

  stop(): void {
    for (const kind of Object.keys(this.finders)) this.publish(kind, undefined);
  }

  private publish(kind: string, problem: FoundProblem | undefined): void {
    const { Database } = this.ports;
    reportProblem(Database, this.engine, kind, problem);
    // The command line derives `waitingCode` from this key.
    const key = `runtime.state.blocking.${kind}.${this.engine}`;
    if (problem?.isBlocking === true) Database.set(key, value.u8(1));
    else Database.delete(key);
  }
}
