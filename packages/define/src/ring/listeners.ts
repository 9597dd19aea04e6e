import type { Client } from '@coterie/contract';
import type { Emitted } from '../handlers/invocation.js';
import { EventBatch, EventId, Guarded, Missed, inBatches } from '../wire/index.js';

interface EmittingStep {
  readonly events: readonly Emitted[];
  /** Undefined until this is known. */
  safe: boolean | undefined;
}

/** The clients of this node that listen to events, each with the names that it wants. */
export class Listeners {
  private readonly names = new Map<Client, ReadonlySet<string>>();
  private readonly steps = new Set<EmittingStep>();

  constructor(private readonly hasGuard = false) {}

  set(client: Client, names: readonly string[]): void {
    // The client passes events on to end users, and its copy of the definition may lack the guard.
    if (this.hasGuard && names.length > 0 && !this.names.has(client))
      client.dispatch(EventId.guarded, Guarded, undefined);
    if (names.length === 0) this.names.delete(client);
    else this.names.set(client, new Set(names));
  }

  /**
   * Queues the events of a step, and returns the callback for whether it is safe. A step can fail before an earlier one
   * is decided, and the notice of its missed events must not overtake that one's events.
   */
  queue(events: readonly Emitted[]): (safe: boolean) => void {
    const { steps } = this;
    const step: EmittingStep = { events, safe: undefined };
    steps.add(step);
    return (safe) => {
      step.safe = safe;
      for (const next of steps) {
        if (next.safe === undefined) return;
        steps.delete(next);
        this.tell(next.events, next.safe);
      }
    };
  }

  /**
   * @param safe if false, the emitting step may be lost, so the clients are only notified that they have
   * missed events
   */
  private tell(events: readonly Emitted[], safe: boolean): void {
    for (const [client, names] of this.names) {
      const lines = events.filter(([name]) => names.has(name)).map(([, line]) => line);
      if (safe) inBatches(lines, (text) => client.dispatch(EventId.emitted, EventBatch, { lines: text }));
      else if (lines.length > 0) client.dispatch(EventId.missed, Missed, undefined);
    }
  }
}
