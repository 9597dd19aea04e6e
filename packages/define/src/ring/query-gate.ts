import { refuseQueries, type Query } from './queries.js';
import type { Replica } from './replica.js';
import type { Sender } from './sender.js';
import type { StateForm } from './state/form.js';
import type { TablesForm } from './tables/form.js';

/** Whether the state after one step is safe. `safe` is undefined while that is unknown. */
interface StepStability {
  safe: boolean | undefined;
  waiting: ((safe: boolean) => void)[] | undefined;
}

/**
 * Decides when queries run: at once on the last safe version, when the last step has become safe, or not at all. A
 * query waits at most once, because the writes that it must see had all been received when it came.
 */
export class QueryGate {
  private lastStep: StepStability = { safe: true, waiting: undefined };

  constructor(
    private readonly sender: Sender,
    private readonly replica: Replica,
    private readonly stateForm: StateForm,
    private readonly tablesForm: TablesForm | undefined,
  ) {}

  /** Called when the replica has a state from a disk or another node, which is not known to be safe. */
  stateReplaced(): void {
    this.lastStep = { safe: false, waiting: undefined };
  }

  /** Called when a step was applied. Pass the result to {@link release} when its `safe` is set. */
  stepApplied(): StepStability {
    return (this.lastStep = { safe: undefined, waiting: undefined });
  }

  release({ safe, waiting }: StepStability): void {
    if (waiting !== undefined) for (const resume of waiting.splice(0)) resume(safe === true);
  }

  run(queries: readonly Query[]): void {
    const { replica } = this;
    if (!this.isOpen()) return refuseQueries(queries);
    if (!replica.usesTables) {
      const outcomes = this.stateForm.evaluate(queries);
      if (outcomes === undefined) return refuseQueries(queries);
      return this.whenSafe(queries, () => queries.forEach((query, at) => query.answer(outcomes[at]!)));
    }
    const { reads } = this.tablesForm!;
    const waiting: Query[] = [];
    const stale: Query[] = [];
    const guarded: Query[] = [];
    for (const query of queries)
      if (!reads.hasVersion || query.linearizable || query.mode === 'fence') waiting.push(query);
      else (query.mode === 'stale' ? stale : guarded).push(query);
    if (stale.length > 0) reads.run(stale);
    if (guarded.length > 0) reads.run(guarded, (query) => this.stopped(query));
    if (waiting.length > 0) this.runWhenSafe(waiting);
  }

  /** Called for a query that has stopped at an unsafe write. That may have become safe since. */
  private stopped(query: Query): void {
    if (query.defer !== undefined && this.lastStep.safe === undefined) query.defer();
    else this.runWhenSafe([query]);
  }

  private runWhenSafe(queries: readonly Query[]): void {
    if (this.isOpen()) this.whenSafe(queries, () => this.tablesForm!.reads.run(queries));
    else refuseQueries(queries);
  }

  /** If the state is not known to be safe, this sends a step that will show it. */
  private isOpen(): boolean {
    const { lastStep, replica, sender } = this;
    if (!sender.isCurrent()) return false;
    if (lastStep.safe !== false || !replica.machine.started) return true;
    sender.trySend({ kind: 'tick', isBarrier: false });
    return false;
  }

  private whenSafe(queries: readonly Query[], then: () => void): void {
    const { lastStep } = this;
    if (lastStep.safe !== undefined) return then();
    (lastStep.waiting ??= []).push((safe) => (safe ? then() : refuseQueries(queries)));
  }
}
