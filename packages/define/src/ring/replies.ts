import type { Client, Refusals } from '@coterie/contract';
import { Again, AnswerBatch, EventId, callsIn, inBatches, type CallBatch } from '../wire/index.js';
import { reportLimitOf } from './limits/refusals.js';
import { MonitoredCalls } from './monitored-calls.js';

/** Tells the client that these calls have certainly changed nothing. It then resends all unanswered calls. */
export function refuse(client: Client, firstCall: number, refusedCalls: number, waitReason?: string): void {
  client.dispatch(EventId.again, Again, { firstCall, refusedCalls, waitReason });
}

export function refuseBatch(client: Client, { firstCall, lines }: CallBatch): void {
  refuse(client, firstCall, callsIn(lines).length);
}

/** @param safe if false, the calls may be lost, so the client has to resend them */
export function reply(
  client: Client,
  first: number,
  answers: readonly string[],
  safe: boolean,
  refusals: Refusals | undefined,
): void {
  if (!safe) return refuse(client, 0, 0);
  for (const answer of answers) reportLimitOf(answer, refusals);
  inBatches(MonitoredCalls.of(client)?.commandsAnswered(first, answers) ?? answers, (lines, from) =>
    client.dispatch(EventId.answers, AnswerBatch, { firstCall: first + from, lines }),
  );
}
