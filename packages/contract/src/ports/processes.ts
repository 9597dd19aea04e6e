import { token } from './token.js';

/** Describes a program to start. The program becomes the leader of a new process group. */
export interface ProgramToStart {
  /**
   * The program and its arguments. The program is a path, or a name to find in the PATH of {@link environment}. No
   * shell is involved.
   */
  readonly command: readonly [string, ...string[]];
  /** The name or uid of the user to run the program as. Default: the daemon's user. */
  readonly user?: string | undefined;
  /** The complete set of environment variables for the program. */
  readonly environment: Readonly<Record<string, string>>;
  /**
   * Whether to open a channel to the program. The channel is a stream socket at file descriptor {@link CHANNEL_FD} that
   * carries lines of text in both directions. The program's standard input is always empty.
   */
  readonly channel: boolean;
  /** The program's working directory. Defaults to the daemon's working directory. */
  readonly directory?: string | undefined;
  /**
   * Whether to set HOME, USER and LOGNAME for the program's user. Under a keeper, the program also receives the user's
   * supplementary groups.
   */
  readonly login?: boolean | undefined;
  /**
   * Runs the program under a keeper, which is a small parent process that tracks all of the program's descendants. If
   * {@link Processes.keeperProblem} reports a problem, only the options `lease` and `descriptor` apply, and they cover
   * only the program's process group.
   */
  readonly keeper?: KeeperOptions | undefined;
}

/** The options for a program that runs under a keeper, which is the parent process of a supervised program. */
export interface KeeperOptions {
  /**
   * Whether to follow a program that forks into the background. If the leader exits with code 0, one of its processes
   * in another session becomes the new leader.
   */
  readonly followsDaemon?: boolean;
  /**
   * Whether the program's output is passed to {@link ProcessListener.output}. By default, the program writes to the
   * same destination as the daemon.
   */
  readonly capturesOutput?: boolean;
  /** The program's initial lease. Without a lease, the program keeps running after this process has ended. */
  readonly lease?: ProcessLease | undefined;
  /**
   * A file descriptor of this process that is kept open until the program has ended, for example the descriptor of a
   * locked file.
   */
  readonly descriptor?: number | undefined;
}

/**
 * Limits how long a program may run. The program is terminated when the lease expires, or when the process that granted
 * the lease dies.
 */
export interface ProcessLease {
  /** The time until the lease expires, in milliseconds from now. It may be Infinity. */
  readonly duration: number;
  /** The signal that asks the program to end. */
  readonly signal: string;
  /** The time in milliseconds between sending `signal` and sending SIGKILL. */
  readonly grace: number;
  /**
   * Set this if the program exits by itself when its channel closes. `signal` is then not sent when this process dies.
   */
  readonly watchesChannel?: boolean;
}

/** The file descriptor of the channel in the started program. */
export const CHANNEL_FD = 3;
/**
 * The maximum length of a line on the channel, and of the text that the program has not read yet, in UTF-16 code units.
 * If either exceeds this limit, the channel is closed.
 */
export const CHANNEL_LIMIT = 2 * 1024 * 1024;

/** How a program has ended. */
export type ProcessEnd =
  | { readonly kind: 'exit'; readonly code: number }
  | { readonly kind: 'signal'; readonly signal: string }
  /** The program never ran. `reason` comes from the operating system. */
  | {
      readonly kind: 'not-started';
      readonly reason: string;
      /**
       * The step that failed: starting the keeper, changing the user, changing the directory, or starting the program.
       */
      readonly step?: 'keeper' | 'setuid' | 'chdir' | 'spawn';
      /** The system's error code, such as `ENOENT`. */
      readonly code?: string | undefined;
    }
  /** The daemon cannot tell how the process ended, because it did not start the process itself. */
  | { readonly kind: 'unknown' };

/** Identifies a process. The pid alone is not sufficient, because the operating system reuses pids. */
export interface ProcessIdentity {
  readonly pid: number;
  /** The start time of the process, as the operating system reports it. Empty if the system does not report it. */
  readonly birth: string;
  /** Identifies the keeper, if there is one. Store it for {@link Processes.adopt}. */
  readonly keeper?: string | undefined;
}

/** The callbacks that report what happens to a program's processes. */
export interface ProcessListener {
  /**
   * Called when the group's leader has ended; other processes of the group may still run. Called once, and only after
   * {@link Processes.start} has returned.
   */
  ended(end: ProcessEnd): void;
  /** Called for each line that the program sends through the channel. `text` has no line break. */
  line?(text: string): void;
  /**
   * Called when the group's `pid`, which is initially 0, becomes known or changes. Applies only to programs that run
   * under a keeper.
   */
  identified?(): void;
  /**
   * Called when all processes that outlived the leader have ended. Applies only to programs that run under a keeper.
   */
  emptied?(): void;
  /**
   * Called with the captured lines of standard output and standard error. The output is rate-limited.
   * @param dropped the number of bytes that were dropped before these lines because they exceeded the rate limit
   */
  output?(lines: readonly string[], dropped: number): void;
}

/**
 * The process group of a program. Under a keeper, it includes all of the program's processes. It exists until its last
 * process has ended.
 */
export interface ProcessGroup extends ProcessIdentity {
  /**
   * Sends a signal such as `SIGTERM` to every process in the group. Returns false if no process is left. Pass
   * `undefined` to check for remaining processes without sending a signal.
   * @param workerDelay gives a program that runs under a keeper time to stop its own workers. A descendant in a
   * separate process group receives the signal only after its ancestors have ended, or after this many milliseconds.
   * Defaults to 0. A job of a shell that traps the signal receives it immediately. SIGHUP with a delay of Infinity
   * requests a reload, and is sent only to the leader's process group, if the leader is still running.
   * @throws TypeError if the signal does not exist on this system
   */
  signal(name: string | undefined, workerDelay?: number): boolean;
  /** Sends a line through the channel. Does nothing if there is no channel. */
  say(line: string): void;
  /**
   * Replaces the program's lease, unless the lease has already expired. Pass `undefined` to let the program run without
   * a lease.
   */
  lease?(lease: ProcessLease | undefined): void;
  /** Ends the keeper and the lease once the leader has ended. The program's remaining processes keep running. */
  release?(): void;
}

/**
 * Starts programs on behalf of engines. The programs keep running after the daemon has ended, unless the engine stops
 * them.
 */
export interface Processes {
  /** Returns the reason why keepers do not work on this system, or undefined if they work. */
  keeperProblem?(): string | undefined;
  /** Starts a program. If the start fails, this method returns undefined, and `listener.ended` receives the reason. */
  start(program: ProgramToStart, listener: ProcessListener): ProcessGroup | undefined;
  /**
   * Takes over the process group of a program that an earlier run of the daemon started. Returns undefined if the
   * group's leader has ended.
   */
  adopt(identity: ProcessIdentity, listener: Omit<ProcessListener, 'line'>): ProcessGroup | undefined;
}
export const Processes = token<Processes>('Processes');
