import type { ActionFakes } from '@coterie/define/internal';
import type { ActionContext } from '@coterie/sdk/define';

/** Runs in place of an action. It gets the same context and arguments, and may throw. */
// As the handlers of a definition.
// oxlint-disable-next-line typescript/no-explicit-any
export type FakeAction = (context: ActionContext, ...args: any[]) => unknown;

export interface ActionRun {
  readonly engine: string;
  readonly name: string;
  readonly args: readonly unknown[];
  readonly id: string;
  readonly attempt: number;
  readonly node: number;
  /** Virtual milliseconds. */
  readonly at: number;
}

/**
 * The fakes for engines' actions. A simulated cluster never runs the real actions, which do I/O. An action without a
 * fake succeeds at once.
 */
export class SimulatedActions {
  /** Each attempt that has begun. */
  readonly runs: ActionRun[] = [];
  private readonly fakes = new Map<string, Readonly<Record<string, FakeAction>>>();

  constructor(private readonly now: () => number) {}

  /** Replaces the fakes of this engine. */
  fake({ name }: { readonly name: string }, fakes: Readonly<Record<string, FakeAction>>): void {
    this.fakes.set(name, fakes);
  }

  /** @internal */
  on(node: number): ActionFakes {
    return (engine, name) =>
      (context: ActionContext, ...args: unknown[]) => {
        this.runs.push({
          engine,
          name,
          args,
          id: context.id,
          attempt: context.attempt,
          node,
          at: this.now(),
        });
        const fakes = this.fakes.get(engine) ?? {};
        return Object.hasOwn(fakes, name) ? fakes[name]!(context, ...args) : undefined;
      };
  }
}
