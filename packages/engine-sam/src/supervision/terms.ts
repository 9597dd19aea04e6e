/**
 * The events that count as a failure:
 * - `exit`: an end with another exit code than 0
 * - `pipe`: the same, and silence on the channel
 * - `library`: silence or any end, between the messages `start` and `stop` of the program (the rule of libsam)
 */
export type Health = 'exit' | 'pipe' | 'library';

/** A program, and how its supervisor treats it. Times are in milliseconds. */
export interface Terms {
  readonly command: readonly [string, ...string[]];
  /** The user of the program; undefined for that of the supervisor. */
  readonly user?: string | undefined;
  readonly environment: Readonly<Record<string, string>>;
  /** What to do after a failure: `restart` the program, or `quit`. */
  readonly policy: 'quit' | 'restart';
  /** Whether the program may only run while this partition is quorate. */
  readonly requiresQuorum: boolean;
  readonly health: Health;
  /** The heartbeat timeout: the longest silence on the channel. 0 for no limit. */
  readonly interval: number;
  /** The signal that asks the program to end, for example `SIGTERM`. */
  readonly warnSignal: string;
  /** The time from the warning signal to SIGKILL. */
  readonly killTimeout: number;
  /** The delay before the first restart. It doubles with each consecutive failure. */
  readonly backoff: number;
  /** The maximum backoff. A run that lasts longer than this resets the count of failures. */
  readonly backoffMax: number;
  /** The maximum number of consecutive restarts; Infinity for no limit. */
  readonly maxRestarts: number;
}

/** The defaults for terms that are not given. */
export const defaultTerms = {
  environment: {},
  policy: 'restart',
  requiresQuorum: false,
  health: 'exit',
  interval: 0,
  warnSignal: 'SIGTERM',
  killTimeout: 5000,
  backoff: 1000,
  backoffMax: 60_000,
  maxRestarts: Infinity,
} as const satisfies Omit<Terms, 'command'>;
