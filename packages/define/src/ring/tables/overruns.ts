import type { Logger, Problem } from '@coterie/contract';

/** The time limit ends a handler's attempts after fewer terminations than this, so a handler is not what is counted. */
const MIN_REPORTED = 20;

/**
 * Notices background work that the time limit terminates in every batch. Unlike a handler, such work cannot fail, so
 * it begins again and again, and the node runs no call meanwhile.
 */
export class Overruns {
  private count = 0;
  /** Undefined unless the last batches have all been terminated. */
  problem: Problem | undefined;

  /** @param changed called when {@link problem} has changed */
  constructor(
    private readonly engine: string,
    private readonly limitMs: number,
    private readonly logger: Logger,
    private readonly changed: () => void,
  ) {}

  /** @param terminated the title of the work that the time limit has terminated, or undefined if the batch has reached its calls */
  batchEnded(terminated: string | undefined): void {
    if (terminated === undefined) return this.reset();
    if (++this.count !== MIN_REPORTED) return;
    const { what, hint } = (this.problem = {
      what: `In the engine ${this.engine}, ${terminated} keeps exceeding the time limit of ${this.limitMs} ms, so commands have to wait.`,
      hint: 'The node keeps trying. Raise the handlerTimeout of the engine, or give the node more CPU time.',
    });
    this.logger.warn(`${what} ${hint}`);
    this.changed();
  }

  reset(): void {
    this.count = 0;
    if (this.problem === undefined) return;
    this.problem = undefined;
    this.changed();
  }
}
