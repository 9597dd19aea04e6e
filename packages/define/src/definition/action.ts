import { token } from '@coterie/contract';

/** The options of one action. `Internal` contains the names of the engine's internal commands. */
export interface ActionOptions<Internal extends string = never> {
  /**
   * The time limit of an attempt, in milliseconds, after which the attempt's signal aborts. It is measured in wall time
   * from the start of the attempt in its process. The limit must be between 1 ms and 24 hours. Default: one hour.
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
  /**
   * The name of an internal command that runs once when a job has failed for good. After its context, the command
   * receives the message of the job's last error, and then the job's arguments. Those arguments may then take at most
   * 490,000 bytes. Default: none.
   */
  readonly onGiveUp?: Internal;
}

export const DEFAULT_BACKOFF = { first: 1000, max: 600_000 };

/** The record that gives a job up contains its arguments twice if the action has `onGiveUp`. */
export const MAX_GIVE_UP_BYTES = 490_000;

export type ActionFunction = (context: never, ...args: never[]) => unknown;

/** An action as this node's code declares it. */
export interface Action extends Required<Omit<ActionOptions, 'onGiveUp'>> {
  readonly onGiveUp: string | undefined;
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
  options: Readonly<Record<string, ActionOptions<string> | undefined>>,
  demand: (holds: boolean, otherwise: string) => void,
  internal: object = {},
): Map<string, Action> {
  for (const name of Object.keys(options))
    demand(Object.hasOwn(functions, name), `"actionOptions" names ${name}, which "actions" lacks`);
  const actions = new Map<string, Action>();
  for (const [name, run] of Object.entries(functions)) {
    const { timeout = 3_600_000, concurrency = 16, backoff = {}, onGiveUp, ...unknown } = options[name] ?? {};
    demand(typeof run === 'function', `the action ${name} must be a function`);
    demand(
      typeof (options[name] || {}) === 'object' && Object.keys(unknown).length === 0,
      `the options of ${name} are timeout, concurrency, backoff and onGiveUp, but it has ${Object.keys(unknown).join(', ') || 'no object'}`,
    );
    demand(
      onGiveUp === undefined || (typeof onGiveUp === 'string' && Object.hasOwn(internal, onGiveUp)),
      `"onGiveUp" of ${name} must be the name of a command in "internal", but is ${JSON.stringify(onGiveUp)}`,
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
    actions.set(name, { name, run: run.bind(functions), onGiveUp, ...limits });
  }
  return actions;
}
