import type { Ports } from './ports.js';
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

/** Decides when queries run: at once on the last safe version, when the last step has become safe, or not at all. */
export class QueryGate {
  private lastStep: StepStability = { safe: true, waiting: undefined };

  constructor(
    private readonly ports: Ports,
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
    const { lastStep, replica, ports, sender } = this;
    if (!sender.isCurrent()) return refuseQueries(queries);
    if (lastStep.safe === false && replica.machine.started) {
      sender.trySend({ kind: 'tick', isBarrier: false });
      return refuseQueries(queries);
    }
    const whenSafe = (waiting: readonly Query[], then: () => void): void => {
      if (lastStep.safe !== undefined) return then();
      (lastStep.waiting ??= []).push((safe) => (safe ? then() : refuseQueries(waiting)));
    };
    if (!replica.usesTables) {
      const outcomes = this.stateForm.evaluate(queries);
      if (outcomes === undefined) return refuseQueries(queries);
      return whenSafe(queries, () => queries.forEach((query, at) => query.answer(outcomes[at]!)));
    }
    const { reads } = this.tablesForm!;
    const mayBeStale = reads.hasVersion && (ports.ImportableEngines ?? ports.StaleReads) === true;
    const latest = mayBeStale ? queries.filter(({ linearizable }) => linearizable) : queries;
    if (latest.length < queries.length) reads.run(queries.filter(({ linearizable }) => !linearizable));
    if (latest.length > 0) whenSafe(latest, () => reads.run(latest));
  }
}
