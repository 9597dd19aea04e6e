import { Logger, Owner } from '@coterie/contract';
import { describeToken } from '@coterie/contract/host';
import type { Version } from '../../definition/version.js';
import { explain } from '../../handlers/explain.js';
import { LocalAttempt, type AttemptFailure } from '../../workers/actions/attempt.js';
import { ActionContexts, type AttemptOrder } from '../../workers/actions/context.js';
import type { Ports } from '../ports.js';
import type { ProcessOwner } from './action-process.js';
import { outcomeOf, type Attempt, type Execution } from './attempt.js';
import { AttemptScope } from './attempt-scope.js';
import { BoundaryCheck } from './boundary-check.js';

/** Runs attempts in the ring's thread, for a node that has no child process for them. */
export class ThreadAttempts {
  private readonly contexts: ActionContexts;
  private readonly check: BoundaryCheck | undefined;

  constructor(
    private readonly owner: ProcessOwner,
    private readonly version: Version,
    private readonly ports: Ports,
  ) {
    this.contexts = new ActionContexts(owner.engine, owner.injection.tokens, (service) =>
      owner.hostOf(service),
    );
    this.check = ports.TestHost && new BoundaryCheck((message) => owner.warn(message));
  }

  start(attempt: Attempt, order: AttemptOrder): Execution {
    const { owner, ports } = this;
    const run =
      ports.ActionFakes?.(owner.engine.name, order.name) ?? this.version.actions.get(order.name)!.run;
    const scope = new AttemptScope(owner.injection);
    const timeout = ports.Timers.timer(() => owner.timedOut(attempt, false));
    timeout.start(order.timeout);
    const ended = (failure: AttemptFailure | undefined, hasSignal: boolean): void => {
      timeout.stop();
      scope.end();
      // An attempt that was evicted can still end later.
      if (attempt.phase === 'ended') return;
      owner.ended(attempt, outcomeOf(failure, hasSignal || scope.hasUsedKeptView));
      owner.changed();
    };
    const soon = (step: () => void): void => ports.Timers.timer(step).start(0);
    const late = (error: unknown): void => owner.strayError(explain(error), order.name);
    const local = new LocalAttempt({ ended, late, soon, nextTurn: soon });
    local.start(() => {
      const injected = this.injected(scope);
      return scope.run(() => this.contexts.run(run, order, local, (key) => injected[key]));
    });
    return {
      abort(reason, isTimeout) {
        local.abort(reason, isTimeout && !scope.hasUsedKeptView);
        scope.end();
      },
      // Nothing can stop code in this thread, so the attempt only loses its calls and its slot.
      evict() {
        local.abort('it has lost its slot', false);
        ended({ error: 'it ignores its signal' }, false);
      },
    };
  }

  close(): void {
    this.contexts.close();
  }

  private injected(scope: AttemptScope): Record<string, unknown> {
    const { check } = this;
    const { injection } = this.owner;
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
}
