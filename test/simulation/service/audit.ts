import { isDeepStrictEqual as same } from 'node:util';
import { demand, shown, type Call, type History, type Watch } from './history.js';
import { Model, hasDuplicates, type Items } from './model.js';
import { CRON_PERIOD_MS, type Answer, type Entry } from './operations.js';

/** How far the engine's time may be from the true time. */
const CLOCK_TOLERANCE_MS = 5000;
/** A healthy cluster runs a timer, and updates a live query, within this time. */
const PROMPT_MS = 1000;

/** A cluster that has been healthy since `calmSince`. */
export interface Final {
  readonly journal: readonly Entry[];
  readonly items: Items;
  readonly wall: number;
  readonly calmSince: number;
  /** False: without a majority of right clocks, a downtime may not have counted for timers. */
  readonly clocksWereRight: boolean;
}

/** Holds what the programs have seen against the reference model, which replays the journal. @throws Violation */
export function audit(history: History, final: Final): void {
  const { journal } = final;
  const isEntry = ({ position, last }: Answer): boolean => journal[position - 1]?.operation.id === last;
  auditClock(final);
  auditOnce(history, journal);
  for (const { operation, answer } of history.calls)
    demand(answer === undefined || isEntry(answer), 'lost', () => `${operation.id} was acknowledged`);
  const model = replay(journal);
  demand(same(final.items, model.states.at(-1)), 'rows', () => 'the table differs from the model');
  for (const call of history.calls) auditCall(call, journal, model);
  for (const { view, floor, answer } of history.reads) {
    const read = (): string => `${shown(view)} gave ${shown(answer)}`;
    demand(isEntry(answer), 'read', () => `${read()}, from a state that was not committed`);
    demand(answer.position >= floor, 'read', () => `${read()}, and had to see ${floor} entries`);
    demand(same(answer.result, model.show(answer.position, view)), 'rows', read);
  }
  for (const watch of history.watches) auditWatch(watch, final, model);
  for (const events of history.events)
    events.forEach((event, at) => {
      const inOrder = event.position > (events[at - 1]?.position ?? 0);
      demand(isEntry(event) && inOrder, 'event', () => `${shown(event)} is out of order, or not committed`);
    });
  for (const [origin, { wall, ms }] of model.timers) {
    const since = final.clocksWereRight ? wall : Math.max(wall, final.calmSince);
    demand(final.wall - since < ms + PROMPT_MS, 'timer', () => `that of ${origin} has not run`);
  }
  auditActions(history, journal);
  auditCron(final);
}

function auditClock({ journal }: Final): void {
  journal.forEach(({ operation: { id }, now, wall }, at) => {
    demand(now <= wall + CLOCK_TOLERANCE_MS, 'clock', () => `${id} has run ${now - wall} ms ahead`);
    demand(now >= (journal[at - 1]?.now ?? 0), 'clock', () => `the time has gone back for ${id}`);
  });
  const { now, wall } = journal.at(-1)!;
  demand(now >= wall - CLOCK_TOLERANCE_MS, 'clock', () => `a healthy cluster is ${wall - now} ms behind`);
}

function auditOnce({ calls }: History, journal: readonly Entry[]): void {
  const keyed = new Set(calls.flatMap((call) => (call.keyed ? call.operation.id : [])));
  const seen = new Set<string>();
  for (const { id, kind } of journal.map(({ operation }) => operation)) {
    const rule = kind === 'expire' ? 'timer' : kind === 'shipped' || keyed.has(id) ? 'key' : 'twice';
    demand(!seen.has(id) || kind === 'tick', rule, () => `${id} has run twice`);
    seen.add(id);
  }
}

function replay(journal: readonly Entry[]): Model {
  const model = new Model();
  for (const entry of journal) {
    const { operation, now, wall, result } = entry;
    if (operation.kind === 'expire') {
      const set = model.timers.get(operation.origin);
      const isDue =
        set !== undefined && now >= set.now + set.ms && wall >= set.wall + set.ms - CLOCK_TOLERANCE_MS;
      demand(isDue, 'timer', () => `${operation.id} has run too early, or was cancelled`);
    }
    const expected = model.apply(entry);
    const rule = operation.kind === 'cancel' ? 'timer' : 'rows';
    demand(
      same(result, expected),
      rule,
      () => `${operation.id} gave ${shown(result)}, not ${shown(expected)}`,
    );
    demand(!hasDuplicates(model.states.at(-1)!), 'rows', () => `${operation.id} has duplicated a tag`);
  }
  return model;
}

function auditCall(
  { operation, keyed, floor, answer, failure }: Call,
  journal: readonly Entry[],
  model: Model,
): void {
  const { id } = operation;
  const index = journal.findIndex((entry) => entry.operation.id === id);
  demand(index < 0 || index >= floor, 'order', () => `${id} precedes a call that had ended before it began`);
  if (answer !== undefined)
    demand(
      same(answer.result, journal[index]!.result),
      'rows',
      () => `${id} got another answer than it gave`,
    );
  if (failure === undefined || failure.mayHaveTakenEffect) return;
  demand(
    index < 0 || keyed,
    'twice',
    () => `${id} has taken effect, although it has failed: ${failure.message}`,
  );
  if (!failure.message.includes('must be unique')) return;
  const end = journal.findLastIndex(({ wall }) => wall <= failure.at) + 1;
  const positions = Array.from({ length: end - floor + 1 }, (_, at) => floor + at);
  demand(
    positions.some((position) => model.refuses(position, operation)),
    'rows',
    () => `${id} was refused without a duplicate`,
  );
}

/** The results are those of committed states, in their order, and the last one is current. */
function auditWatch({ view, results }: Watch, { journal, wall }: Final, model: Model): void {
  const find = (result: unknown, from: number): number => {
    for (let position = from; position <= journal.length; position++)
      if (same(result, model.show(position, view))) return position;
    return -1;
  };
  let position = 0;
  for (const result of results) {
    position = find(result, position);
    demand(
      position >= 0,
      'watch',
      () => `${shown(view)} gave ${shown(result)}: not committed, or going back`,
    );
  }
  const recent = journal.findLastIndex((entry) => entry.wall < wall - PROMPT_MS) + 1;
  demand(results.length > 0 && find(results.at(-1), recent) >= 0, 'watch', () => `${shown(view)} is stale`);
}

function auditActions({ attempts }: History, journal: readonly Entry[]): void {
  const ids = new Set(journal.map(({ operation }) => operation.id));
  for (const { origin, id } of attempts) {
    demand(ids.has(origin), 'action', () => `that of ${origin} has started, which was not committed`);
    demand(
      attempts.every((other) => (other.id === id) === (other.origin === origin)),
      'action',
      () => `the id of that of ${origin} has changed, or is not its own`,
    );
  }
  for (const {
    operation: { id, kind },
  } of journal)
    demand(kind !== 'order' || ids.has(`shipped ${id}`), 'action', () => `that of ${id} has not succeeded`);
}

function auditCron({ journal, wall, calmSince }: Final): void {
  const ticks = journal.filter(({ operation }) => operation.kind === 'tick');
  const slotOf = ({ now }: Entry): number => Math.floor(now / CRON_PERIOD_MS);
  ticks.slice(1).forEach((tick, at) => {
    const step = slotOf(tick) - slotOf(ticks[at]!);
    demand(step > 0, 'cron', () => `${tick.operation.id} is the second run for its time`);
    demand(
      step === 1 || ticks[at]!.wall < calmSince,
      'cron',
      () => `a run before ${tick.operation.id} is missing`,
    );
  });
  const last = ticks.at(-1)?.wall ?? 0;
  demand(wall - last < CRON_PERIOD_MS + PROMPT_MS, 'cron', () => 'the job has stopped');
}
