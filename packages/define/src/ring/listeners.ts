import type { Client } from '@coterie/contract';
import type { Emitted } from '../handlers/invocation.js';
import { EventBatch, EventId, Missed, inBatches } from '../wire/index.js';

/** The clients of this node that listen to events, each with the names that it wants. */
export class Listeners {
  private readonly names = new Map<Client, ReadonlySet<string>>();

  set(client: Client, names: readonly string[]): void {
    if (names.length === 0) this.names.delete(client);
    else this.names.set(client, new Set(names));
  }

  /**
   * @param safe if false, the emitting step may be lost, so the clients are only notified that they have
   * missed events
   */
  tell(events: readonly Emitted[], safe: boolean): void {
    for (const [client, names] of this.names) {
      const lines = events.filter(([name]) => names.has(name)).map(([, line]) => line);
      if (safe) inBatches(lines, (text) => client.dispatch(EventId.emitted, EventBatch, { lines: text }));
      else if (lines.length > 0) client.dispatch(EventId.missed, Missed, undefined);
    }
  }
}
