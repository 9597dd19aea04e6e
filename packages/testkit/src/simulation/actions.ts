import type { ActionFakes, WithContext } from '@coterie/define/internal';
import type { ActionContext, EngineDefinition } from '@coterie/sdk/define';

/**
 * A function that runs instead of an action. It receives the same context and arguments as the action, and may throw.
 */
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
  /** The virtual time at which the attempt began, in milliseconds. */
  readonly at: number;
}

/**
 * Holds the fakes that replace the engines' actions. A simulated cluster never runs the real actions, because they
 * perform I/O. An action that has no fake succeeds immediately.
 */
export class SimulatedActions {
  /** Every attempt of an action that has begun so far. */
  readonly runs: ActionRun[] = [];
  private readonly fakes = new Map<string, Readonly<Record<string, FakeAction>>>();

  constructor(private readonly now: () => number) {}

  /**
   * Sets the fakes for an engine's actions, keyed by action name. This replaces all earlier fakes for that engine. Each
   * fake has the types of the real action's context and arguments.
   */
  fake<Actions, Context>(
    {
      name,
    }: EngineDefinition<unknown, unknown, unknown, unknown, Actions, Context> | { readonly name: string },
    fakes: NoInfer<
      Partial<
        WithContext<
          unknown extends Actions ? Record<string, FakeAction> : Actions,
          unknown extends Context ? ActionContext : Context
        >
      >
    >,
  ): void {
    this.fakes.set(name, fakes as Readonly<Record<string, FakeAction>>);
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
