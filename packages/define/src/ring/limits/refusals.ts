import { attempt, type Limit, type Refusals } from '@coterie/contract';
import { errors } from '../../errors.js';
import { decodeAnswer, isFailure, type Failure } from '../../wire/answers.js';

export const WATCHES: Limit = {
  name: 'watches',
  what: 'The engine has refused a live query, because it allows at most 100,000 live queries on each node, with 32 MiB of arguments in total.',
  hint: 'End the watches that are no longer needed, or spread them over more nodes.',
};

export const QUEUED_CALLS: Limit = {
  name: 'queued_calls',
  what: 'The engine has too many waiting calls, so its clients had to send their calls again.',
  hint: 'Make fewer concurrent calls, or make the calls smaller or faster.',
};

/** The texts are fixed, because the message of a failure may quote its caller's data. */
const OF_FAILURES = new Map<Failure['kind'], Limit>(
  (['FULL', 'KEYS_FULL', 'MEMORY', 'TIME_LIMIT', 'TOO_LARGE'] as const).map((kind) => {
    const code = `COTERIE_E_CALL_${kind}` as const;
    return [
      kind,
      {
        name: kind.toLowerCase(),
        what: `The engine has refused a call with ${code}.`,
        hint: errors[code].remedy,
      },
    ];
  }),
);

/** Reports the limit for which a call has failed, if any. Earlier executives lack the port. */
export function reportLimitOf(answer: string, refusals: Refusals | undefined): void {
  if (refusals === undefined || !isFailure(answer)) return;
  const decoded = attempt(() => decodeAnswer(answer));
  const limit = decoded?.kind === 'failure' ? OF_FAILURES.get(decoded.failure.kind) : undefined;
  if (limit !== undefined) refusals.report(limit);
}
