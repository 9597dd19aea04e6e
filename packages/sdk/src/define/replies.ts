import type { Client } from '../ports/clients.js';
import { EventId, Lines, NO_LINES, inBatches } from './wire.js';

/** These calls have certainly changed nothing. The client sends again all that have no answer. */
export function refuse(client: Client, first: number, count: number, waitReason = ''): void {
  client.dispatch(EventId.again, Lines, { first, floor: first + count, text: waitReason });
}

/** @param safe false: the calls may be lost, so the client has to ask again */
export function reply(client: Client, first: number, answers: readonly string[], safe: boolean): void {
  if (safe)
    inBatches(answers, (text, from) =>
      client.dispatch(EventId.answers, Lines, { first: first + from, floor: 0, text }),
    );
  else client.dispatch(EventId.again, Lines, NO_LINES);
}
