/**
 * Selects what counts as a failure of the program:
 * - `exit`: the program ends with an exit code other than 0.
 * - `pipe`: the program ends with an exit code other than 0, or stops sending heartbeats.
 * - `library`: the program stops sending heartbeats or ends for any reason, after it has sent `start` and before it has
 *   sent `stop`. This is the rule that libsam uses.
 */
export type Health = 'exit' | 'pipe' | 'library';

/** The command of a program and the settings for its supervision. All durations are in milliseconds. */
export interface Terms {
  readonly command: readonly [string, ...string[]];
  /** The user who runs the program. If undefined, the program runs as the supervisor's user. */
  readonly user?: string | undefined;
  readonly environment: Readonly<Record<string, string>>;
  /** The program's working directory. If undefined, the program uses the supervisor's working directory. */
  readonly directory?: string | undefined;
  /**
   * What the supervisor does when the program ends. With `restart`, it restarts the program after a failure. With
   * `always`, it also restarts the program after a successful exit. With `quit`, it does not restart the program.
   */
  readonly policy: 'quit' | 'restart' | 'always';
  /** Whether the program may only run while this partition is quorate. */
  readonly requiresQuorum: boolean;
  readonly health: Health;
  /**
   * The heartbeat timeout in milliseconds, which is the longest time that the program may stay silent. 0 means that
   * there is no timeout.
   */
  readonly interval: number;
  /** The signal that asks the program to end, for example `SIGTERM`. */
  readonly warnSignal: string;
  /** How long the supervisor waits after the warning signal before it sends SIGKILL, in milliseconds. */
  readonly killTimeout: number;
  /**
   * How long the program has to stop its own worker processes before they receive the warning signal too, in
   * milliseconds. Default: 80 % of `killTimeout`.
   */
  readonly workerDelay?: number | undefined;
  /** The delay before the first restart, in milliseconds. The delay doubles with each consecutive failure. */
  readonly backoff: number;
  /**
   * The maximum delay before a restart, in milliseconds. If the program stays healthy for longer than this time, its
   * count of failures is reset.
   */
  readonly backoffMax: number;
  /** The maximum number of consecutive restarts. Infinity means that there is no limit. */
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

/** The default values of the supervision settings. */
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
