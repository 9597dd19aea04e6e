import type { Version } from '../../definition/version.js';
import { explain } from '../../handlers/explain.js';
import { LocalAttempt, type AttemptFailure } from '../../workers/actions/attempt.js';
import { ActionContexts, type AttemptOrder } from '../../workers/actions/context.js';
import type { Ports } from '../ports.js';
import type { ProcessOwner } from './action-process.js';
import { outcomeOf, type Attempt, type Execution } from './attempt.js';
import { AttemptScope } from './attempt-scope.js';
import { TestBridge } from './test-bridge.js';

/** Runs attempts in the ring's thread, for a node that has no child process for them. */
export class ThreadAttempts {
  private readonly contexts: ActionContexts;
  private readonly bridge: TestBridge | undefined;

  constructor(
    private readonly owner: ProcessOwner,
    private readonly version: Version,
    private readonly ports: Ports,
  ) {
    this.contexts = new ActionContexts(owner.engine, owner.injection.tokens, (service) =>
      owner.hostOf(service),
    );
    this.bridge = ports.TestHost && new TestBridge(owner);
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
      const work = (): unknown =>
        scope.run(() => this.contexts.run(run, order, local, (key) => injected[key]));
      return this.bridge === undefined ? work() : this.bridge.run(local.escaped, work);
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
    const { bridge } = this;
    return Object.fromEntries(
      Object.entries(this.owner.injection.tokens).map(([key, token]) => {
        const service = scope.get(key);
        return [key, bridge === undefined ? service : bridge.proxyOf(token, service)];
      }),
    );
  }
}
