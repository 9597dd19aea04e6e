import { token } from '@coterie/contract';

/** The timeout, concurrency limit and retry delays of one action. */
export interface ActionOptions {
  /**
   * The time limit of an attempt, in milliseconds, after which the attempt's signal aborts. Time that the attempt
   * spends waiting for a process or for another job does not count. The limit must be between 1 ms and 24 hours.
   * Default: 30,000.
   */
  readonly timeout?: number;
  /** The maximum number of attempts that run concurrently in the whole cluster, from 1 to 256. Default: 16. */
  readonly concurrency?: number;
  /**
   * The delay before a failed job is retried, in milliseconds. The delay starts at `first` and doubles with each
   * failure until it reaches `max`. Both values must be between 1 ms and 30 days. `first` defaults to 1,000. `max`
   * defaults to 600,000, or to `first` if `first` is greater.
   */
  readonly backoff?: { readonly first?: number; readonly max?: number };
}

export const DEFAULT_BACKOFF = { first: 1000, max: 600_000 };

export type ActionFunction = (context: never, ...args: never[]) => unknown;

/** An action as this node's code declares it. */
export interface Action extends Required<ActionOptions> {
  readonly name: string;
  readonly run: ActionFunction;
  readonly backoff: Readonly<typeof DEFAULT_BACKOFF>;
}

/** Returns the function that runs in place of an action. Only the testkit offers this port. */
export type ActionFakes = (engine: string, action: string) => ActionFunction;
export const ActionFakes = token<ActionFakes>('ActionFakes');

const MAX_TIMEOUT_MS = 24 * 3_600_000;
const MAX_CONCURRENCY = 256;
const MAX_BACKOFF_MS = 30 * MAX_TIMEOUT_MS;

/** @param demand throws unless the condition holds */
export function actionsOf(
  functions: Readonly<Record<string, ActionFunction>>,
  options: Readonly<Record<string, ActionOptions | undefined>>,
  demand: (holds: boolean, otherwise: string) => void,
): Map<string, Action> {
  for (const name of Object.keys(options))
    demand(Object.hasOwn(functions, name), `"actionOptions" names ${name}, which "actions" lacks`);
  const actions = new Map<string, Action>();
  for (const [name, run] of Object.entries(functions)) {
    const { timeout = 30_000, concurrency = 16, backoff = {}, ...unknown } = options[name] ?? {};
    demand(typeof run === 'function', `the action ${name} must be a function`);
    demand(
      typeof (options[name] || {}) === 'object' && Object.keys(unknown).length === 0,
      `the options of ${name} are timeout, concurrency and backoff`,
    );
    demand(timeout >= 1 && timeout <= MAX_TIMEOUT_MS, `the timeout of ${name} is 1 ms to 24 hours`);
    demand(
      Number.isInteger(concurrency) && concurrency >= 1 && concurrency <= MAX_CONCURRENCY,
      `the concurrency of ${name} is 1 to ${MAX_CONCURRENCY}`,
    );
    const {
      first = Math.min(DEFAULT_BACKOFF.first, backoff?.max ?? Infinity),
      max = Math.max(DEFAULT_BACKOFF.max, first),
      ...other
    } = backoff ?? {};
    demand(
      typeof backoff === 'object' &&
        Object.keys(other).length === 0 &&
        first >= 1 &&
        +first <= +max &&
        max <= MAX_BACKOFF_MS,
      `the backoff of ${name} is { first, max }: two delays from 1 ms to 30 days, of which "first" is not the longer one`,
    );
    const limits = { timeout: Math.ceil(timeout), concurrency, backoff: { first, max } };
    actions.set(name, { name, run: run.bind(functions), ...limits });
  }
  return actions;
}
