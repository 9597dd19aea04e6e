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
  /** The working directory; undefined for that of the supervisor. */
  readonly directory?: string | undefined;
  /** What to do after a failure: `restart` the program, or `quit`. `always` also restarts it after a success. */
  readonly policy: 'quit' | 'restart' | 'always';
  /** Whether the program may only run while this partition is quorate. */
  readonly requiresQuorum: boolean;
  readonly health: Health;
  /** The heartbeat timeout: the longest silence on the channel. 0 for no limit. */
  readonly interval: number;
  /** The signal that asks the program to end, for example `SIGTERM`. */
  readonly warnSignal: string;
  /** The time from the warning signal to SIGKILL. */
  readonly killTimeout: number;
  /** The time in which the program may end its workers, before they get the warning signal too. Default: 80 % of `killTimeout`. */
  readonly workerDelay?: number | undefined;
  /** The delay before the first restart. It doubles with each consecutive failure. */
  readonly backoff: number;
  /** The maximum backoff. A run that is healthy for longer than this resets the count of failures. */
  readonly backoffMax: number;
  /** The maximum number of consecutive restarts; Infinity for no limit. */
  readonly maxRestarts: number;
}

/** With the terms that only the daemon's programs have. */
export interface SupervisionTerms extends Terms {
  readonly login?: boolean;
  readonly capturesOutput?: boolean;
  readonly hasHealthCommand?: boolean;
  /** For a program whose lease is that of a lock: the limit of `killTimeout` once the lease has expired. */
  readonly lockGrace?: number | undefined;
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
