import type { Clock } from '../../ports/runtime.js';
import { failed, nameOf, resolve } from '../invocation.js';
import { enforce, type Trials } from '../isolation/trials.js';
import { ReadSet } from '../live/read-set.js';
import type { Query } from '../queries.js';
import { readValue, writeValue } from '../values.js';
import { SUSPECT, success, type QueryOutcome } from '../wire.js';
import type { TableMachine } from './machine.js';
import type { Runtime } from './runtime.js';
import { Transaction } from './transaction.js';

const SLICE_MS = 4;

/** Runs the first of these queries as read-only transactions: see `QuerySource.evaluate`. */
export function evaluate(
  queries: readonly Query[],
  runtime: Runtime,
  { store, catalog }: TableMachine,
  clock: Clock,
  now: number,
  trials: Trials,
): QueryOutcome[] {
  const answers: QueryOutcome[] = [];
  const reads: (ReadSet | undefined)[] = [];
  const errors: (readonly [line: string, error: unknown])[] = [];
  runtime.limited(() => {
    answers.length = errors.length = 0;
    const until = clock.now() + SLICE_MS;
    for (const { client, number, line, watcher } of queries) {
      const read = (reads[answers.length] = watcher && new ReadSet(store));
      const transaction = (runtime.transaction = new Transaction(read ?? store, catalog, now, undefined));
      let answer: string;
      try {
        runtime.timeLimit.begin(`query ${client.id} ${number}`);
        enforce(trials.verdict({ kind: 'query', line, caller: '' }), transaction);
        const invocation = resolve(line, runtime.version, 'query', 'lossless');
        answer =
          typeof invocation === 'string'
            ? (noteSuspect(line, trials) ?? invocation)
            : runtime.answer(invocation);
      } catch (error) {
        if (transaction.blocked === undefined) errors.push([line, error]);
        answer = failed(error, true);
      }
      answers.push(
        transaction.blocked === undefined ? { kind: 'answered', answer } : { kind: 'waitsForIndex' },
      );
      if (clock.now() >= until) return;
    }
  });
  answers.forEach((_, at) => queries[at]!.watcher?.read(reads[at]!.intervals));
  for (const [line, error] of errors) runtime.environment.threw(`query ${nameOf(line)}`, error, true);
  return answers;
}

/** Undefined: the line is another query. */
function noteSuspect(line: string, trials: Trials): string | undefined {
  if (nameOf(line) !== SUSPECT) return undefined;
  trials.suspect(writeValue((readValue(line) as unknown[]).slice(1)));
  return success();
}
