import type { CallHook, CallOutcome, Client, Clock, EngineCall, Timer, Timers } from '@coterie/contract';
import type { CallMonitor, MonitoredCall } from '@coterie/contract/host';
import type { Guard } from '../engines/guard.js';
import type { LocalClient } from './clients.js';

const MAX_REASON_CHARS = 1000;
const BROKEN = 'a call hook of this node has failed: see its log';
const STOPPED = 'a call hook of this node has failed, and was stopped: see "coterie status"';

export interface GuardedHook {
  readonly hook: CallHook;
  readonly guard: Guard;
  /** Whether the watchdog has stopped the hook. It is then not called again, because each call would block the ring. */
  hasLooped: boolean;
}

/** Runs the call hooks of a node, and keeps their failures from everything else. */
export class HookedCalls implements CallMonitor {
  /** The outcomes are queued, because calls end during deliveries, where no hook may run. */
  private readonly outcomes: (() => void)[] = [];
  private readonly turn: Timer;

  constructor(
    private readonly hooks: readonly GuardedHook[],
    private readonly clock: Clock,
    timers: Timers,
  ) {
    this.turn = timers.timer(() => this.flush());
  }

  get outage(): string | undefined {
    return this.hooks.some(({ hook, hasLooped }) => hasLooped && hook.check !== undefined)
      ? STOPPED
      : undefined;
  }

  begin(client: Client, { args, ...what }: Omit<EngineCall, 'caller'>): MonitoredCall | undefined {
    const { internal, pid, uid, gid } = client as LocalClient;
    if (internal) return undefined;
    const began = this.clock.now();
    const call = Object.defineProperty({ ...what, caller: { pid, uid, gid } }, 'args', { value: args });
    // The call that makes a hook loop is refused for good: on the next node it would stop that hook too.
    const outage = call.essential ? undefined : this.outage;
    const listeners = this.hooks.map(({ hook, guard, hasLooped }) =>
      hasLooped || hook.observe === undefined
        ? undefined
        : guard.runLocal('observe', () => hook.observe!(call), undefined),
    );
    return {
      refusal: outage ?? this.refusalOf(call),
      isOutage: outage !== undefined,
      end: (status, error) => {
        const outcome: CallOutcome = { status, error, durationMs: this.clock.now() - began };
        this.hooks.forEach((each, index) => {
          const listener = listeners[index];
          if (typeof listener !== 'function') return;
          const report = (): unknown =>
            each.hasLooped || each.guard.runLocal('observe', () => listener(outcome), undefined);
          if (this.outcomes.push(report) === 1) this.turn.start(0);
        });
      },
    };
  }

  /** Passes the queued outcomes to the hooks. */
  flush(): void {
    this.turn.stop();
    for (const report of this.outcomes.splice(0)) report();
  }

  private refusalOf(call: EngineCall): string | undefined {
    const ifBroken = call.essential ? undefined : BROKEN;
    for (const { hook, guard, hasLooped } of this.hooks) {
      if (hook.check === undefined) continue;
      const reason = hasLooped
        ? ifBroken
        : guard.runLocal('check', () => verdictOf(hook.check!(call)), ifBroken);
      if (reason !== undefined) return reason;
    }
    return undefined;
  }
}

/** A hook that returns `false` or a promise must not be mistaken for one that admits the call. */
function verdictOf(returned: unknown): string | undefined {
  if (returned === undefined || typeof returned === 'string') return returned?.slice(0, MAX_REASON_CHARS);
  if (returned instanceof Promise) returned.catch(() => undefined);
  throw new TypeError('check must return a reason or undefined, and no promise');
}
